import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { extract } from 'tar-stream';

/** The files of an archive of `quorate support`, by their path below its directory. */
export async function filesInArchive(path: string): Promise<Map<string, string>> {
  const entries = extract();
  entries.end(gunzipSync(readFileSync(path)));
  const files = new Map<string, string>();
  for await (const entry of entries)
    files.set(entry.header.name.replace(/^[^/]+\//, ''), await text(Readable.from(entry)));
  return files;
}
