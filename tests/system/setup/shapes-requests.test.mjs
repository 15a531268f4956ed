// Sites adopt glbpd and behave as before, although they have their own locations and access rules.
import { testShapes } from './shapes/cases.mjs';
import { ACCESS, LOCATIONS } from './shapes/table.mjs';

testShapes({ ...LOCATIONS, ...ACCESS });
