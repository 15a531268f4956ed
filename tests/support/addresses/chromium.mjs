/** Starts Chromium. Playwright is loaded on demand, because most cases do not need it. */
export async function launchChromium(flags = []) {
  const { chromium } = await import('playwright-core');
  return chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-proxy-server', ...flags] });
}
