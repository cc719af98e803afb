import type { AnyCheck } from './check.js';
import { clocks } from './checks/clocks.js';

/** Every check, in the order in which to fix what they find. */
export const CHECKS: readonly AnyCheck[] = [clocks];
