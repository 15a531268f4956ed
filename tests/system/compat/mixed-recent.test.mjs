// Clusters mixed with 0.6.0 and later releases.
import { testMixedWith } from './mixed.mjs';

for (const release of ['58983889', '30775f16', 'c1f49d09']) testMixedWith(release);
