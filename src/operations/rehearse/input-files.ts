import { open } from 'node:fs/promises';
import { textOf } from '../../lib/index.js';
import { QuorateError, reasonOf, sizeIn } from '../../schema/index.js';

/** Configurations, keys and credentials are small. A larger file is another one than was meant. */
const LARGEST_BYTES = 1024 * 1024;

/** The rehearsal cannot be made with this input. */
export function refusal(what: string, fix: string, cause?: unknown): QuorateError {
  return new QuorateError('QRT-REHEARSE', what, fix, { cause });
}

/**
 * Reads a small file of the user's, which may be a pipe.
 *
 * @param what names the file's purpose in errors
 * @throws QuorateError `QRT-REHEARSE` when it cannot be read or is too large
 */
export async function givenFile(path: string, what: string, largest = LARGEST_BYTES): Promise<Buffer> {
  try {
    const file = await open(path);
    const bytes = Buffer.concat(await file.createReadStream({ end: largest }).toArray());
    if (bytes.length > largest) throw new Error(`${path} has more than ${sizeIn(largest, 'MiB')}`);
    return bytes;
  } catch (cause) {
    throw refusal(`${what} cannot be read: ${reasonOf(cause)}`, 'Specify a file that this user can read.', cause);
  }
}

/** {@link givenFile} as text, with line feeds as line ends. */
export async function givenText(path: string, what: string, largest?: number): Promise<string> {
  return textOf(await givenFile(path, what, largest), path).replaceAll('\r\n', '\n');
}
