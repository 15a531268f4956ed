// Clusters mixed with 0.3.0 to 0.5.0.
import { testMixedWith } from './mixed.mjs';

for (const release of ['aa2fd497', 'a322fe27', 'ccc7eaba']) testMixedWith(release);
