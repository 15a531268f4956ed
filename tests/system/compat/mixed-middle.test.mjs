// Clusters mixed with 0.4.0 to 0.6.0.
import { testMixedWith } from './mixed.mjs';

for (const release of ['0.4.0', '0.5.0', '0.6.0']) testMixedWith(release);
