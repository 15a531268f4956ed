// The site behind nginx with the programs and the nginx files of a given build.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { AddressShop } from './hosts.mjs';

/** Options of Site for the program `glbpd`, which was built from the folder `source`. They include its `version`, and `glbpd` itself. */
export function releaseSetup(glbpd, source) {
  const [version] = /\d+\.\d+\.\d+/.exec(execFileSync(glbpd, ['--version'], { encoding: 'utf8' }));
  const HostClass = class extends AddressShop {
    glbpd = glbpd;
    nginxFiles = join(source, 'deploy/install/nginx');
  };
  return { HostClass, version, glbpd };
}
