// Clusters mixed with the last release. It has a file of its own, so that CI builds only one old release.
import { testMixedWith } from './mixed.mjs';

testMixedWith('5816c11d');
