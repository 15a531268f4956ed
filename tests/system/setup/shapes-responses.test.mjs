// Sites adopt glbpd and behave as before, although they have their own caches, error pages and headers.
import { testShapes } from './shapes/cases.mjs';
import { CACHES_AND_ERRORS, HEADERS } from './shapes/table.mjs';

testShapes({ ...CACHES_AND_ERRORS, ...HEADERS });
