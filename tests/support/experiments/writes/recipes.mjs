// The manual's recipe for nginx's backups, taken from its page.
import { readPage } from '../../markdown.mjs';

/** The lines for nginx's `http` block and for the API's location. */
export function backupsRecipe() {
  const recipe = readPage('docs/modes/operate.md').section("Hide a crash with nginx's backups");
  return {
    http: recipe.code({ containing: 'upstream bff' }),
    location: recipe.code({ containing: 'proxy_connect_timeout' }),
  };
}
