// Sites adopt glbpd and behave as before, although they tell their BFF their name in their own way, or rewrite its redirects.
import { testShapes } from './shapes/cases.mjs';
import { NAMES } from './shapes/names.mjs';

testShapes(NAMES);
