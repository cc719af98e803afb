import { linux } from './linux.js';
import type { OperatingSystem } from './operating-system.js';
import { portable } from './portable.js';

/** The operating system that this process runs on. */
export const os: OperatingSystem = process.platform === 'linux' ? linux : portable;
