import { readFile } from 'node:fs/promises';
import { writeFileAtomically } from '../../lib/index.js';
import { hasCode } from '../../schema/index.js';
import { type TargetList, targetList } from './status.js';

/** The file with the targets that a balancer attaches again after a restart. */
export class TargetStore {
  #writing: Promise<void> = Promise.resolve();

  constructor(private readonly path: string) {}

  /** What was written last; empty when nothing was. */
  async read(): Promise<TargetList> {
    try {
      return targetList.parse(JSON.parse(await readFile(this.path, 'utf8')));
    } catch (error) {
      if (hasCode(error, 'ENOENT')) return [];
      throw error;
    }
  }

  /** Writes one list after the other, in the order of the calls. */
  write(targets: TargetList): Promise<void> {
    const content = `${JSON.stringify(targets, null, 2)}\n`;
    this.#writing = this.#writing.catch(() => {}).then(() => writeFileAtomically(this.path, content));
    return this.#writing;
  }
}
