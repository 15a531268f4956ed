// Clusters mixed with the releases up to 0.3.0.
import { testMixedWith } from './mixed.mjs';

for (const release of ['97ecadd', 'de962f2', 'aa2fd497']) testMixedWith(release);
