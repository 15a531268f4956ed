// The recipes for tests and mocks, each beside a control that shows the fault which it avoids.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { launch } from '../../support/browser/engines.mjs';
import { run } from '../../support/cluster/sh.mjs';
import { codeBlock, codeBlocks } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { library, PROJECT } from './lib/project.mjs';
import { change, plainProxy, startShop } from './lib/shop.mjs';

const [express, cors, session] = ['express', 'cors', 'express-session'].map((name) => library(name));
const tab = await launch(process.env.ENGINE);
after(tab.close);

/** Starts the site of the HTTPS setup, with a login. Its `received` lists the requests for /api/hello that have reached a BFF. */
async function startSite(t, options) {
  const received = [];
  const shop = await startShop(t, {
    nginx: plainProxy,
    createApp: (shared) => express().set('trust proxy', 1).use(cors({ origin: true, credentials: true }))
      .get('/health', (_request, response) => response.end())
      .use(session({ ...shared, resave: false, saveUninitialized: false, cookie: { domain: 'shop.test', secure: true } })),
    routes(app, { name }) {
      app.post('/api/login', (request, response) => response.json(request.session.user = 'alice'));
      app.get('/api/me', (request, response) => response.sendStatus(request.session.user ? 200 : 401));
      app.all('/api/hello', ({ method }, response) => {
        received.push(method);
        response.json({ host: name });
      });
    },
    ...options,
  });
  return { ...shop, received };
}

/** Opens an app that imports the recipe for Mock.js after `edit`, and also exports an axios instance without the client. */
async function openWithMock(t, edit) {
  const site = await startSite(t, {
    script: "import './mock.js'; export { default as plainAxios } from 'axios'",
    edit: (recipes) => void (recipes['mock.js'] = edit(recipes['mock.js'])),
  });
  await tab.goto(site.url);
  return site;
}

const asPrinted = (code) => code;
const withoutWrapper = (code) => change(code, /^const \{ send \}.*/ms, '');
const withString = (code) => change(code, /mock\(\/.*?\$\//, "mock('/api/hello'");

for (const [app, edit, status] of [['Mock.js alone', withoutWrapper, 401], ['its send wrapped', asPrinted, 200], ['Mock.js left out', () => '', 200]]) {
  test(`Mock.js: with ${app}, the request after a cookie login gets ${status}`, async (t) => {
    await openWithMock(t, edit);
    assert.deepEqual(await tab.evaluate(async () => {
      const config = { validateStatus: null };
      return [(await window.app.http.post('/api/login', {}, config)).status, (await window.app.http.get('/api/me', config)).status];
    }), [200, status]);
  });
}

const postHello = (instance) => tab.evaluate(async (name) => (await window.app[name].post('/api/hello', {})).data.host, instance);

test('Mock.js: a POST that is mocked with a string reaches the BFF, but only with the client', async (t) => {
  const { received } = await openWithMock(t, withString);
  assert.equal(await postHello('plainAxios'), 'mock');
  assert.match(await postHello('http'), /^bff-/);
  assert.deepEqual(received, ['POST']);
});

test('Mock.js: a POST that is mocked with a regular expression stays in the page', async (t) => {
  const { received } = await openWithMock(t, asPrinted);
  assert.equal(await postHello('http'), 'mock');
  assert.deepEqual(received, []);
});

/** Runs the recipe's test in Vitest, with the component of docs/tutorial.md and with `fake.ts` after `edit`. */
async function runPrintedTest(t, edit) {
  const { dir, received } = await startSite(t, { edit: (recipes) => void (recipes['fake.ts'] = edit(recipes['fake.ts'])) });
  mkdirSync(join(dir, 'components'));
  writeFileSync(join(dir, 'components/GreetButton.vue'), codeBlock('tutorial-button'));
  writeFileSync(join(dir, 'vitest.config.js'), "import vue from '@vitejs/plugin-vue'; export default { plugins: [vue()] }");
  const args = ['run', '--reporter=json', '--outputFile=report.json', '--testTimeout=60000'];
  const { stderr } = await promisify(execFile)(join(PROJECT, 'node_modules/.bin/vitest'), args, { cwd: dir }).catch((error) => error);
  const report = readFileSync(join(dir, 'report.json'), 'utf8');
  const { numPassedTests: passed, numFailedTests: failed } = JSON.parse(report);
  return { result: { passed, failed, received }, output: stderr + report };
}

test('testing components: the printed test passes, and sends nothing to the BFF', async (t) => {
  const { result, output } = await runPrintedTest(t, asPrinted);
  assert.deepEqual(result, { passed: 1, failed: 0, received: [] }, output);
});

test('testing components: it fails without the last line of fake.ts', async (t) => {
  const { result: { passed, failed }, output } = await runPrintedTest(t, (code) => change(code, /^http\.defaults.*/m, ''));
  assert.deepEqual({ passed, failed }, { passed: 0, failed: 1 }, output);
  assert.match(output, /to contain 'Hello from fake'/);
});

/** The app of docs/tutorial.md, by file name. Its client has the `production` of the recipe for development, and chooses with `line`. */
function startPageApp(dir, line) {
  const [http, forMain] = codeBlocks('tutorial-http', 'tutorial-plugin');
  const [imports, use] = forMain.split('\n\n');
  const [production] = /^const production.*?^\}\n/ms.exec(readFileSync(join(dir, 'api.ts'), 'utf8'));
  return {
    'package.json': '{ "type": "module" }',
    'index.html': '<!doctype html><div id="app"></div><script type="module" src="/src/main.ts"></script>',
    'src/http.ts': change(change(http, /^ *agents: .*\n/m, line), /^export const glbp/m, `${production}$&`),
    'src/components/GreetButton.vue': codeBlock('tutorial-button'),
    'src/main.ts': `${imports}
      import { createApp } from 'vue'
      import GreetButton from './components/GreetButton.vue'
      const app = createApp(GreetButton)
      ${use}app.mount('#app')`,
  };
}

/** Runs the recipe's test in Playwright. Vite's configuration has the proxy of the recipe for development if `withProxy` is set. */
async function runPrintedBrowserTest(t, { line, withProxy }) {
  const { dir, received } = await startSite(t);
  const files = {
    ...startPageApp(dir, line),
    'proxy.js': readFileSync(join(dir, 'vite.config.js'), 'utf8'),
    'vite.config.js': `import vue from '@vitejs/plugin-vue'; import proxy from './proxy.js'
      export default { plugins: [vue()], ${withProxy ? '...proxy' : ''} }`,
    // This adds only Debian's Chromium, and patience for a busy machine.
    'debian.config.js': `import printed from './playwright.config.js'
      const launchOptions = { executablePath: '${run('which', ['chromium']).trim()}' }
      export default { ...printed, timeout: 0, expect: { timeout: 30_000 }, webServer: { ...printed.webServer, timeout: 300_000 },
        use: { ...printed.use, launchOptions, ignoreHTTPSErrors: true } }`,
  };
  mkdirSync(join(dir, 'src/components'), { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);

  const args = ['test', '--config=debian.config.js', '--reporter=json'];
  const { stdout, stderr } = await promisify(execFile)(join(PROJECT, 'node_modules/.bin/playwright'), args, { cwd: dir }).catch((error) => error);
  const { expected: passed, unexpected: failed } = JSON.parse(stdout).stats;
  return { result: { passed, failed, received }, output: stderr + stdout };
}

const page = readPage('client/recipes.md');
const [DEVELOPMENT_LINE] = /^.*import\.meta\.env\.DEV.*\n/m.exec(codeBlock('client-development'));
const CONDITION = page.section('Testing the built app').spans.find((span) => span.startsWith('import.meta.env.'));

for (const [config, withProxy] of [['no proxy', false], ['a proxy to a backend that does not run', true]]) {
  test(`testing the built app: with ${config}, the printed test passes, and sends nothing to the BFF`, async (t) => {
    const { result, output } = await runPrintedBrowserTest(t, { line: change(DEVELOPMENT_LINE, /import\.meta\.env\.DEV/, CONDITION), withProxy });
    assert.deepEqual(result, { passed: 1, failed: 0, received: [] }, output);
  });
}

test('testing the built app: with the line for development alone, the mocked request reaches the BFF', async (t) => {
  const { result, output } = await runPrintedBrowserTest(t, { line: DEVELOPMENT_LINE, withProxy: false });
  assert.deepEqual(result, { passed: 0, failed: 1, received: ['GET'] }, output);
});
