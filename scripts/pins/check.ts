// `npx tsx scripts/pins/check.ts [DAY]`: fails unless upstream supports every pin on that day, by default today.
import * as z from 'zod';
import { OPENTOFU } from '../../src/engine/index.js';
import { describeUnsupported, isSupported } from '../../src/schema/index.js';
import { allPins } from './find.js';
import { unsupportedPins } from './support.js';

const day = process.argv[2] || new Date().toISOString().slice(0, 10);
if (!z.iso.date().safeParse(day).success) {
  process.stderr.write(`expected a day such as 2027-01-31, received ${day}\n`);
  process.exit(64);
}

const problems = unsupportedPins(allPins(), day);
if (problems.length > 0) {
  const fix = 'Pin supported versions, or update the end dates: see "release data" in CONTRIBUTING.md.';
  process.stderr.write(`${problems.join('\n')}\n${fix}\n`);
  process.exit(1);
}
process.stdout.write(`Every pin is supported on ${day}.\n`);
// Quorate uses it only where the pinned release cannot be downloaded, and warns every time.
const { version } = OPENTOFU.fallback;
if (!isSupported('OpenTofu', version, Date.parse(day)))
  process.stdout.write(`Exception: the fallback ${describeUnsupported('OpenTofu', version)}.\n`);
