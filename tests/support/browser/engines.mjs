// Chromium, Firefox and WebKit behind one interface: a single tab with goto(url), evaluate(fn, ...args) and close().
// To be run under ./isolate.
import { mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import puppeteer from 'puppeteer-core';
import { Process } from '../cluster/process.mjs';
import { run } from '../cluster/sh.mjs';
import { until } from '../wait.mjs';

const { HOME, SITE_DIR } = process.env;
const TIMEOUT_MS = 150000;
const WEBDRIVER_PORT = 4444;

const onPath = (program) => run('which', [program]).trim();

/** Creates an NSS database that trusts the test CA. The directory must be new, or certutil asks for a password. */
function trustCa(dir) {
  mkdirSync(dir, { recursive: true });
  run('certutil', ['-N', '--empty-password', '-d', `sql:${dir}`]);
  run('certutil', ['-A', '-n', 'ca', '-t', 'C,,', '-i', join(SITE_DIR, 'ca.pem'), '-d', `sql:${dir}`]);
}

async function withPuppeteer(options) {
  const browser = await puppeteer.launch({ ...options, timeout: TIMEOUT_MS, networkEnabled: false });
  const page = await browser.newPage();
  return {
    goto: (url) => page.goto(url, { timeout: TIMEOUT_MS }),
    evaluate: (fn, ...args) => page.evaluate(fn, ...args),
    close: () => browser.close(),
  };
}

/** The options that start Chromium through a command such as nsenter. Its debugging port would be out of reach, so it gets a pipe. */
const startedBy = async ([program, ...args], flags) => ({
  executablePath: onPath(program),
  args: [...args, 'chromium', ...await puppeteer.defaultArgs({ args: flags })],
  ignoreDefaultArgs: true,
  pipe: true,
});

/** `prefix` is an optional command that starts the browser in another network. With `profile`, a folder, its cache and storage outlast it. */
export async function launchChromium(prefix, profile) {
  const home = mkdtempSync(join(HOME, 'chromium-'));
  trustCa(join(home, '.pki/nssdb'));
  const args = ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update',
    ...(process.getuid() === 0 ? ['--no-sandbox'] : []), ...(profile ? [`--user-data-dir=${profile}`] : [])];
  return withPuppeteer({
    env: { ...process.env, HOME: home },
    ...(prefix ? await startedBy(prefix, args) : { executablePath: onPath('chromium'), args }),
  });
}

function firefox() {
  const userDataDir = mkdtempSync(join(HOME, 'firefox-'));
  trustCa(userDataDir);
  return withPuppeteer({
    browser: 'firefox',
    executablePath: onPath('firefox-esr'),
    userDataDir,
    extraPrefsFirefox: {
      'toolkit.telemetry.enabled': false,
      'network.captive-portal-service.enabled': false,
      'network.connectivity-service.enabled': false,
      'network.trr.mode': 5,
    },
  });
}

async function webDriver(method, path, body) {
  const response = await fetch(`http://127.0.0.1:${WEBDRIVER_PORT}${path}`, { method, body: JSON.stringify(body) });
  const { value } = await response.json();
  if (!response.ok) throw new Error(`WebDriver ${path}: ${value.error}: ${value.message}`);
  return value;
}

async function webkit() {
  // The display has only an abstract socket, which belongs to this network namespace.
  const screen = new Process(['Xvfb', '-displayfd', '1', '-nolisten', 'unix'], { log: join(SITE_DIR, 'xvfb.log') });
  const display = () => /^\d+$/m.exec(screen.text())?.[0];
  await until('Xvfb starts', display, TIMEOUT_MS);
  const driver = new Process(['WebKitWebDriver', `--port=${WEBDRIVER_PORT}`],
    { log: join(SITE_DIR, 'webkit.log'), env: { DISPLAY: `:${display()}`, WEBKIT_DISABLE_COMPOSITING_MODE: '1' } });
  await until('WebKitWebDriver starts', () => webDriver('GET', '/status').catch(() => false), TIMEOUT_MS);
  const { sessionId } = await webDriver('POST', '/session',
    { capabilities: { alwaysMatch: { timeouts: { script: TIMEOUT_MS } } } });
  const session = `/session/${sessionId}`;
  return {
    goto: (url) => webDriver('POST', `${session}/url`, { url }),
    evaluate: (fn, ...args) => webDriver('POST', `${session}/execute/sync`, { script: `return (${fn})(...arguments)`, args }),
    async close() {
      await webDriver('DELETE', session);
      await driver.end();
      await screen.end();
    },
  };
}

const ENGINES = { chromium: launchChromium, firefox, webkit };

export function launch(engine) {
  if (!Object.hasOwn(ENGINES, engine)) throw new Error(`unknown engine "${engine}": use ${Object.keys(ENGINES).join(', ')}`);
  return ENGINES[engine]();
}
