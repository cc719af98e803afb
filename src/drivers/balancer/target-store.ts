import { readFile } from 'node:fs/promises';
import { Serializer, writeFileAtomically } from '../../lib/index.js';
import { onCode } from '../../schema/index.js';
import { type TargetList, targetList } from './status.js';

/** The file with the targets that a balancer attaches again after a restart. */
export class TargetStore {
  readonly #writes = new Serializer();

  constructor(private readonly path: string) {}

  /** What was written last; empty when nothing was. */
  async read(): Promise<TargetList> {
    return targetList.parse(JSON.parse(await readFile(this.path, 'utf8').catch(onCode('[]', 'ENOENT'))));
  }

  /** Writes one list after the other, in the order of the calls. */
  write(targets: TargetList): Promise<void> {
    const content = `${JSON.stringify(targets, null, 2)}\n`;
    return this.#writes.run(() => writeFileAtomically(this.path, content));
  }
}
