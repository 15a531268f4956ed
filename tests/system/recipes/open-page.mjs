// open-page.mjs APP: runs the bundled code of a recipe as one user who keeps sending requests, and prints each one's status or error.
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const glbp = new Function(`${readFileSync(process.argv[2], 'utf8')}; return app.glbp;`)();
// The output has only results.
console.warn = () => {};

for (;; await sleep(100)) console.log(String(await glbp.fetch('/api/orders').then(({ status }) => status, (error) => error)));
