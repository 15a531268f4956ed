// Clusters mixed with 0.7.0 and later releases, except the last one.
import { testMixedWith } from './mixed.mjs';

for (const release of ['30775f16', 'c1f49d09', '6423773b', '7336aee9', '36e73321']) testMixedWith(release);
