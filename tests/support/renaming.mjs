// The code with which an Express BFF sets up its cookies, before and after the renaming of docs/https.md.
// Both versions use `app`, `session` and `options`, and define `shared`, `setXsrf` and `clearLogin`.
import { codeBlock } from './manual.mjs';

export const OLD_COOKIES = `const shared = undefined
app.use(session({ ...options, name: 'connect.sid' }))
const setXsrf = (response, token) => response.cookie('XSRF-TOKEN', token)
const clearLogin = (response) => response.clearCookie('connect.sid').clearCookie('XSRF-TOKEN')
`;

export const RENAMED_COOKIES = codeBlock('https-shared-cookies');

/** For a site whose login cookie `login` and XSRF cookie `xsrf` already have a Domain. Their new names begin with `fresh`. */
export function renamedAgain({ login, xsrf, domain }, code = RENAMED_COOKIES) {
  return code.replaceAll(/'shop\.(sid|xsrf)'/g, "'fresh.$1'")
    .replace("'connect.sid='", `'${login}='`).replace("'connect.sid'", `'${login}', { domain: '${domain}' }`)
    .replaceAll(/'XSRF-TOKEN'(, token)?/g, `'${xsrf}'$1, { domain: '${domain}' }`);
}
