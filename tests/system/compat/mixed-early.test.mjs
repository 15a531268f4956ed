// Clusters mixed with the releases up to 0.3.0.
import { testMixedWith } from './mixed.mjs';

for (const release of ['97ecadd', '0.2.0', '0.3.0']) testMixedWith(release);
