import { buffer } from 'node:stream/consumers';
import type { Entry } from 'yauzl';
import { QuorateError, reasonOf, sizeIn } from '../schema/index.js';

/** A file in an archive. */
export interface ArchivedFile {
  readonly name: string;
  readonly bytes: Buffer;
}

/** What a ZIP archive is: a plan file, with the program that made it, or a collection of files. */
export type Archive = { readonly madeBy: 'tofu' | 'terraform' } | { readonly files: readonly ArchivedFile[] };

/** Entries of a plan file that tell it from other archives, and who made it. */
const OF_A_PLAN = ['tfplan', 'tfstate'];
const LOCK = '.terraform.lock.hcl';

/** True for the beginning of a ZIP archive: the artifact of a CI job, or a plan file. */
export function isArchive(bytes: Buffer): boolean {
  return bytes[0] === 0x50 && bytes[1] === 0x4b;
}

/**
 * Reads a ZIP archive. Nothing in it is executed or written to the disk.
 *
 * @param most - bytes that may be unpacked in all
 * @throws QuorateError `QRT-REVIEW-TRUNCATED` when it is damaged, `QRT-REVIEW-TOO-LARGE`
 */
export async function readArchive(bytes: Buffer, name: string, most: number): Promise<Archive> {
  const { fromBufferPromise } = await import('yauzl');
  try {
    const zip = await fromBufferPromise(bytes);
    const entries: Entry[] = [];
    for await (const entry of zip.eachEntry()) entries.push(entry);
    // One entry does not tell: many people call their plan file `tfplan`, and upload it as an artifact.
    const isPlan = OF_A_PLAN.every((entry) => entries.some(({ fileName }) => fileName === entry));
    const wanted = entries.filter(({ fileName }) => (isPlan ? fileName === LOCK : !fileName.endsWith('/')));
    if (wanted.reduce((sum, { uncompressedSize }) => sum + uncompressedSize, 0) > most) throw tooLarge(name, most);
    const files: ArchivedFile[] = [];
    for (const entry of wanted)
      files.push({ name: entry.fileName, bytes: await buffer(await zip.openReadStreamPromise(entry)) });
    if (!isPlan) return { files };
    return { madeBy: files[0]?.bytes.includes('tofu init') ? 'tofu' : 'terraform' };
  } catch (error) {
    if (error instanceof QuorateError) throw error;
    const what = `${name} is a ZIP archive, and is damaged or cut off: ${reasonOf(error)}`;
    throw new QuorateError('QRT-REVIEW-TRUNCATED', what, 'Write it again.');
  }
}

function tooLarge(name: string, most: number): QuorateError {
  const what = `the files in ${name} have more than ${sizeIn(most, 'MiB')}`;
  return new QuorateError('QRT-REVIEW-TOO-LARGE', what, 'Unpack it, and name the plan.');
}
