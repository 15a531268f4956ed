// Clusters mixed with 0.7.0 and later releases, except the last one.
import { RELEASES } from '../../support/releases.mjs';
import { testMixedWith } from './mixed.mjs';

for (const release of RELEASES.slice(RELEASES.indexOf('0.7.0'), -1)) testMixedWith(release);
