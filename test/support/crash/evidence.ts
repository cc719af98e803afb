import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { SealedEntry } from '../../../src/custody/index.js';
import type { EntryState } from '../../../src/custody/sealed/entry.js';
import type { AnyStep, InitState } from '../../../src/schema/index.js';
import { inShort } from '../cluster/shorthand.js';
import type { Lab } from '../labs/lab.js';

/** Reads the files of an environment while a deploy works on them: never waits, locks or writes. */
export class Evidence {
  constructor(private readonly lab: Lab) {}

  /** Ids of the machines that have a directory; only those of the slot, if one is given. */
  machines(slot?: string): string[] {
    const ids = this.names('machines');
    return slot === undefined ? ids : ids.filter((id) => id.startsWith(`${slot}-`));
  }

  /** Absolute path of a file of a machine. */
  file(machine: string, ...below: string[]): string {
    return path.join(this.lab.store, 'machines', machine, ...below);
  }

  /** Whether any machine of the slot has the file. */
  has(slot: string, ...below: string[]): boolean {
    return this.machines(slot).some((id) => existsSync(this.file(id, ...below)));
  }

  /** The state of the machine's initialization, as its agent recorded it. */
  initialization(machine: string): InitState['state'] {
    return this.json<InitState>('machines', machine, 'config', 'init.json')?.state ?? 'none';
  }

  /** Whether any node is in this state of its initialization. */
  anyInitialization(state: InitState['state']): boolean {
    return this.machines().some((id) => this.initialization(id) === state);
  }

  entry(): SealedEntry | undefined {
    return this.json<SealedEntry>('custody', 'sealed', 'vault', 'entry');
  }

  custody(): EntryState | 'none' {
    return this.entry()?.state ?? 'none';
  }

  /** Archived entries of earlier clusters with this name. */
  archived(): string[] {
    return this.names('custody', 'sealed', 'vault', 'archive');
  }

  /** Steps in the journal's order, as `state step`, each step in short. */
  journal(): string[] {
    return this.names('journal').flatMap((token) =>
      this.names('journal', token).flatMap((number) => {
        const entry = this.json<{ state: string; step: string; what?: AnyStep; result?: string }>(
          'journal',
          token,
          number,
        );
        const step = entry?.what ? inShort(entry.what) : entry?.step;
        return entry ? [`${entry.state} ${step}${entry.result ? `: ${entry.result}` : ''}`] : [];
      }),
    );
  }

  /** Whether the journal has an entry that begins with this text, for example `started join`. */
  hasHappened(step: string): boolean {
    return this.journal().some((line) => line.startsWith(step));
  }

  json<T>(...below: string[]): T | undefined {
    try {
      return JSON.parse(readFileSync(path.join(this.lab.store, ...below), 'utf8')) as T;
    } catch (error) {
      // A file that a crash has torn is a fault, unlike one that is not written yet.
      if (error instanceof SyntaxError) throw error;
      return undefined;
    }
  }

  private names(...below: string[]): string[] {
    try {
      return readdirSync(path.join(this.lab.store, ...below))
        .filter((name) => !name.startsWith('.'))
        .sort();
    } catch {
      return [];
    }
  }
}
