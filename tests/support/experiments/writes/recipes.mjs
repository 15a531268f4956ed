// The manual's recipe for nginx's backups, taken from its page.
import { codeBlock } from '../../manual.mjs';

/** The lines for nginx's `http` block and for the API's location. */
export function backupsRecipe() {
  return {
    http: codeBlock('backups-upstream'),
    location: codeBlock('backups-location'),
  };
}
