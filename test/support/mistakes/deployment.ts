import { cpSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, vi } from 'vitest';
import { STORE_ROOTS } from '../../../src/state/store-keys.js';
import type { Lab, Outcome } from '../labs/lab.js';
import { type LabAccess, MOUNT } from '../labs/lab-access.js';

export type Kind = 'local' | 'machines' | 'hosts';

/** What people edit in a stack by mistake. */
export interface Placement {
  readonly id: string;
  /** The environment in whose directory the state is. @default the id */
  readonly stateOf?: string;
  readonly platform: Kind;
}

/** A protected cluster with the secret `kept`, and the project that operates it. */
export abstract class Deployment {
  readonly name: string;
  /** Of every command. */
  variables: Readonly<Record<string, string>> = {};
  /** The checkout in which commands run. */
  here: Lab;
  abstract readonly access: LabAccess;
  abstract stack: Placement;
  /** The address that clients use. */
  abstract entry: string;
  protected clusterId = '';

  protected constructor(
    readonly kind: Kind,
    readonly lab: Lab,
  ) {
    this.name = lab.environment;
    this.here = lab;
  }

  /** Changes the stack, and returns how to change it back. */
  abstract edit(change: Partial<Placement>): () => void;

  /** Goes to a clone of the project, which has no `.quorate`. Returns how to come back. */
  abstract clone(): () => void;

  /** The machines that exist, by the platform's own account, in any environment and any checkout. */
  abstract machines(): Promise<readonly string[]>;

  /** A command for the stack as it is now. Its text is on one line, without Terraform's frames. */
  async quorate(command: string, ...more: string[]): Promise<Outcome> {
    return flat(
      await this.here.quorate([...command.split(' '), this.stack.id, ...more], { variables: this.variables }),
    );
  }

  deploy(...more: string[]): Promise<Outcome> {
    return this.quorate('deploy', '--auto-approve', ...more);
  }

  async deployed(...more: string[]): Promise<string> {
    const { exitCode, text } = await this.deploy(...more);
    expect(exitCode, text).toBe(0);
    return text;
  }

  /** Synthesises the stack, and runs plain Terraform on it, which has no review. */
  async terraform(command: string, ...more: string[]): Promise<Outcome> {
    const { here } = this;
    const { app, context = {} } = JSON.parse(readFileSync(join(here.dir, 'cdktf.json'), 'utf8'));
    const made = await here.run('sh', ['-c', app], {
      variables: { CDKTF_CONTEXT_JSON: JSON.stringify(context) },
    });
    expect(made.exitCode, made.text).toBe(0);
    return flat(await this.initAndRun([command, '-auto-approve', '-no-color', ...more]));
  }

  protected async initAndRun(args: readonly string[]): Promise<Outcome> {
    const { here, variables } = this;
    const options = { cwd: join(here.dir, 'cdktf.out/stacks', this.stack.id), variables };
    const ready = await here.run('terraform', ['init', '-reconfigure', '-input=false'], options);
    expect(ready.exitCode, ready.text).toBe(0);
    return await here.run('terraform', args, options);
  }

  /** Files and directories of the environment that are its store, or its Terraform state. */
  partsOf(part: 'store' | 'state'): readonly string[] {
    if (part === 'state') return ['terraform.tfstate', 'terraform.tfstate.backup'];
    return STORE_ROOTS.filter((root) => this.kind !== 'local' || root !== 'machines/');
  }

  /** Copies a part into a backup of this name. */
  async backUp(part: 'store' | 'state', backup: string): Promise<void> {
    replace(this.partsOf(part), this.lab.store, this.#backup(backup));
  }

  /** Replaces a part with that of a backup; with one that was never made, deletes it. */
  async putBack(part: 'store' | 'state', backup: string): Promise<void> {
    replace(this.partsOf(part), this.#backup(backup), this.lab.store);
  }

  /** Expects that the same cluster serves its secret at the endpoint, with three live voters. Returns their ids. */
  async serving(): Promise<readonly string[]> {
    let voters: readonly string[] = [];
    const poll = async () => {
      const admin = await this.access.admin(this.entry);
      const { servers } = await admin.autopilot.state();
      voters = (await admin.raft.configuration())
        .filter(({ voter }) => voter)
        .map(({ node_id }) => node_id)
        .sort();
      return {
        cluster: (await admin.health()).body?.cluster_id,
        secret: (await admin.kv2(MOUNT).get('kept'))?.data,
        live: voters.filter((id) => servers[id]?.healthy).length,
      };
    };
    const expected = { cluster: this.clusterId, secret: { value: 'from the beginning' }, live: 3 };
    // Not `expect.poll`, which cannot be used in a hook.
    await vi.waitFor(async () => expect(await poll()).toEqual(expected), { timeout: 60_000, interval: 250 });
    return voters;
  }

  /** Expects a healthy cluster with its secret, and no machine but its voters. Returns their ids. */
  async healthy(): Promise<readonly string[]> {
    const voters = await this.serving();
    const status = () => this.lab.status().then(({ problems }) => problems);
    await expect.poll(status, { timeout: 60_000, interval: 1_000 }).toEqual([]);
    expect(await this.machines()).toEqual(voters);
    return voters;
  }

  #backup(name: string): string {
    return join(dirname(this.lab.dir), 'backups', name);
  }
}

function replace(names: readonly string[], from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const name of names) {
    rmSync(join(to, name), { recursive: true, force: true });
    if (existsSync(join(from, name))) cpSync(join(from, name), join(to, name), { recursive: true });
  }
}

export function flat(outcome: Outcome): Outcome {
  return { ...outcome, text: outcome.text.replace(/[│╷╵]/g, ' ').replace(/\s+/g, ' ') };
}
