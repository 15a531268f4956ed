// The chat of docs/recipes.md: each host posts to a webhook.mjs of its own.
import { truncateSync } from 'node:fs';
import { eventually } from '../../support/wait.mjs';
import { replace } from './page.mjs';

/**
 * The page's script, with the URL of the host's own webhook.
 * @param {string} hook
 * @returns {string}
 */
export const toLocalChat = (hook) => replace(hook, "url='https://", "url='http://127.0.0.1:9000/");

/**
 * @param {import('./site.mjs').Site} site
 * @param {import('./site.mjs').Site['hosts']} [hosts] Those that get a webhook.
 * @returns {Promise<{ messages: () => string[], forgetMessages: () => void }>} The messages are in the order of the hosts.
 */
export async function startChat(site, hosts = site.hosts) {
  const chats = await Promise.all(hosts.map(async (host) => {
    const chat = host.root.start('chat', 'exec node /run/tools/webhook.mjs');
    await eventually(() => host.root.run('curl -s http://127.0.0.1:9000'));
    return chat;
  }));
  return {
    messages: () => chats.flatMap((chat) => chat.text().split('\n').filter(Boolean).map((line) => JSON.parse(line))),
    forgetMessages: () => chats.forEach((chat) => truncateSync(chat.log)),
  };
}
