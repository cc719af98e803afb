import { linesOf } from '../manual/pages.js';

/** The arguments of the commands of Quorate that the guide of both clouds has people type, in its order. */
export const TYPED: readonly string[][] = linesOf('guides/azure-and-google').map((line) =>
  line.replace(/#.*/, '').trim().split(/\s+/).slice(2),
);
