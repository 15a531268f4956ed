// Clusters mixed with 0.4.0 to 0.6.0.
import { testMixedWith } from './mixed.mjs';

for (const release of ['a322fe27', 'ccc7eaba', '58983889']) testMixedWith(release);
