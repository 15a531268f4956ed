// What step 1 of docs/nginx-cors.md asks of an owner. A step changes the site's file (`site`), the shipped files (`shipped`), or both.
// `listed` is a line of the site's file that the page's grep command must list.
import { change } from '../lib/page.mjs';

const inServerFile = (pattern, replacement) => (text, name) => (name === 'glbpd-server.conf' ? change(text, pattern, replacement) : text);

/** Every site takes this step. */
export const addInclude = (config) => change(config, 'server_name shop.example.com;', '$&\ninclude glbpd-server.conf;');

export const renameHost = {
  listed: /proxy_set_header \S*Host/,
  site: (config) => change(config, /(?<=proxy_set_header \S+ )\$(host|http_host)\b/g, '$$glbpd_$1'),
};

export const includeProxy = {
  site: (config) => change(config, /(proxy_set_header \S*Host [^;]*;\s*)+/g, '$& include glbpd-proxy.conf;\n'),
};

/** Nearly every site takes these. */
export const HOST_STEPS = [renameHost, includeProxy];

export const takeHostSteps = (config) => HOST_STEPS.reduce((text, step) => step.site(text), config);

/** `lines` are shared with other sites, so the site's block gets a changed copy in place of `target`. */
export const copySharedHeaders = (lines, target) => ({
  listed: renameHost.listed,
  site: (config) => change(config, target, () => takeHostSteps(lines)),
});

/** The advice in the comment of glbpd-proxy.conf. */
export const adaptRedirect = (pattern, replacement) => ({ listed: /proxy_redirect/, site: (config) => change(config, pattern, replacement) });

export const restoreDefaultRedirect = { site: (config) => change(config, /proxy_pass .*?;/, '$& proxy_redirect default;') };

export const includeHeaders = {
  listed: /add_header/,
  site: (config) => change(config, /(?<=server \{.*)(add_header [^;]*;\s*)+/gs, '$& include glbpd-headers.conf;\n'),
};

/** The advice in the comment of glbpd-headers.conf. */
export const replaceStar = {
  listed: /Allow-Origin \*/,
  site: (config) => `map $glbpd_cors $any_origin { 1 ""; default *; }\n${change(config, 'Allow-Origin *', 'Allow-Origin $any_origin')}`,
};

export const treatHostsLikeSite = (rule, replacement) => ({ listed: /\$host/, site: (config) => change(config, rule, replacement) });

export const repeatAccessRules = (rules) => ({ listed: /deny all/, shipped: inServerFile(/#(allow 127\.0\.0\.1;).*/g, `$1 ${rules}`) });

export const removeOwnHealth = { listed: /= \/health/, site: (config) => change(config, /location = \/health \{.*?\}/, '') };

export const replaceBffOrigin = { shipped: inServerFile(/^#(?=proxy_hide_header|set )/gm, '') };

export const useActuator = { shipped: inServerFile(':3000/health;', ':3000/actuator/health;') };

/** Not for owners: removes a line of the shipped files, to show that a shape needs it. */
export function without(line) {
  const pattern = new RegExp(`^ *${line.replace(/[($]/g, '\\$&')}.*`, 'gm');
  return { shipped: (text) => text.replace(pattern, '') };
}
