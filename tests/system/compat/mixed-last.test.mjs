// Clusters mixed with the last release. It has a file of its own, so that CI builds only one old release.
import { RELEASES } from '../../support/releases.mjs';
import { testMixedWith } from './mixed.mjs';

testMixedWith(RELEASES.at(-1));
