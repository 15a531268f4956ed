// The app of ./live-site.mjs, before and after step 4 of docs/https.md. It logs in with 'cookies' or a 'token', and calls its API with 'axios' or 'fetch'.
import { LIVE_CLIENT, TRIAL_CLIENT } from '../../support/https-setup.mjs';

const [, NEW_XSRF_NAME] = /xsrfCookieName: '(.*?)'/.exec(TRIAL_CLIENT);

/** `src/http.ts` at each stage of step 5. */
const STAGES = { trial: TRIAL_CLIENT, on: LIVE_CLIENT, off: TRIAL_CLIENT.replace(/enabled: .*/, 'enabled: false,') };

const WITH_AXIOS = `import { http } from './http'

async function call(method: string, url: string, headers: Record<string, string>) {
  const { status, data, request } = await http.request({ method, url, headers, validateStatus: null })
  return { status, data, url: request.responseURL }
}
`;

const withFetch = (xsrfName) => `
async function call(method: string, url: string, headers: Record<string, string>) {
  const xsrf = document.cookie.split('; ').find((cookie) => cookie.startsWith('${xsrfName}='))?.split('=')[1]
  const response = await fetch(url, { method: method.toUpperCase(), headers: xsrf ? { ...headers, 'X-XSRF-TOKEN': xsrf } : headers })
  return { status: response.status, data: response.ok ? await response.json() : undefined, url: response.url }
}
`;

const WITH_PLUGIN = `import { createApp } from 'vue'
import { createGlbpPlugin, useGLBP } from 'glbp-client/lazy/vue'
import { glbp } from './http'

const { fetch } = createApp({}).use(createGlbpPlugin(glbp)).runWithContext(useGLBP)
`;

/** A test calls send(). A response with a token replaces the stored one, and an empty token ends the login. */
const SEND = `
async function send(method: string, url: string) {
  const token = localStorage.getItem('token')
  const response = await call(method, url, token ? { Authorization: 'Bearer ' + token } : {})
  if (response.data?.token !== undefined) localStorage.setItem('token', response.data.token)
  return response
}
Object.assign(window, { send })
`;

const withoutLines = (file, pattern) => file.split(/(?<=\n)/).filter((line) => !pattern.test(line)).join('');

/** An app whose `src/http.ts` exports an axios instance. */
const axiosApp = (http) => ({ 'src/http.ts': http, 'src/main.ts': WITH_AXIOS + SEND });

export function oldApp({ caller }) {
  if (caller === 'axios') return axiosApp("import axios from 'axios'\nexport const http = axios.create()\n");
  return { 'src/http.ts': 'export {}\n', 'src/main.ts': withFetch('XSRF-TOKEN') + SEND };
}

/** `stage` is 'trial', 'on' or 'off'. */
export function newApp({ login, caller }, stage) {
  let http = STAGES[stage];
  if (login === 'token') http = withoutLines(http, /credentials:/).replace(/, xsrfCookieName: '.*?'/, '');
  if (caller === 'axios') return axiosApp(http);
  return { 'src/http.ts': withoutLines(http, /axios/), 'src/main.ts': WITH_PLUGIN + withFetch(NEW_XSRF_NAME) + SEND };
}
