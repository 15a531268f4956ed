// A host of support/browser/site.mjs that runs socket-bff.mjs.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Host, responds } from '../../../support/browser/site.mjs';
import { Process } from '../../../support/cluster/process.mjs';
import { until } from '../../../support/wait.mjs';

const BFF = fileURLToPath(new URL('socket-bff.mjs', import.meta.url));

export class SocketHost extends Host {
  async startBff() {
    this.bff = new Process(['node', BFF, this.name, this.address, this.site.url], { log: join(this.dir, 'bff.log') });
    await until(`the BFF of ${this.name} responds`, () => responds(`${this.url}/health`));
  }
}
