// Third-party servers for benchmarks, which run outside tests/run.
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));

/** Unpacks these Debian packages under build/ and puts their programs first in PATH. */
export function useServers(...packages) {
  execFileSync(path('unpack'), packages, { stdio: 'inherit' });
  process.env.PATH = `${path('../../build/servers/bin')}:${process.env.PATH}`;
}
