import { rmSync } from 'node:fs';
import fc from 'fast-check';
import { expect } from 'vitest';
import { EVERYTHING } from '../everything.js';
import type { Outcome } from '../labs/lab.js';
import { chooseSeed, SOAK } from '../soak.js';
import type { Deployment } from './deployment.js';

type Undo = () => void | Promise<void>;

/** The backup of store and state from before all machines were replaced. */
export const OLD = 'old';

function replaced(part: 'store' | 'state', backup: string) {
  return async (site: Deployment): Promise<Undo> => {
    await site.backUp(part, 'current');
    await site.putBack(part, backup);
    return () => site.putBack(part, 'current');
  };
}

/** Each makes a mistake and returns how to undo it. Two that begin with the same word are never made together. */
export const MISTAKES = {
  'stack renamed': (site: Deployment) => site.edit({ id: `${site.name}-new`, stateOf: site.name }),
  'stack moved to another platform': (site: Deployment) =>
    site.edit({ platform: site.kind === 'local' ? 'hosts' : 'local' }),
  'stack of a copy': async (site: Deployment): Promise<Undo> => {
    const copy = `${site.lab.store}-copy`;
    await site.lab.run('cp', ['-a', site.lab.store, copy]);
    const back = site.edit({ id: `${site.name}-copy` });
    return () => {
      back();
      rmSync(copy, { recursive: true });
    };
  },
  'stack renamed with its state path': (site: Deployment): Undo => {
    const back = site.edit({ id: `${site.name}-next` });
    return () => {
      back();
      rmSync(`${site.lab.store}-next`, { recursive: true, force: true });
    };
  },
  'stack in a clone': (site: Deployment) => site.clone(),
  'store lost': replaced('store', 'never made'),
  'store aged': replaced('store', OLD),
  'state lost': replaced('state', 'never made'),
  'state aged': replaced('state', OLD),
  'credentials wrong': (site: Deployment): Undo => {
    site.variables = { RIG_ACCOUNT: 'other' };
    return () => {
      site.variables = {};
    };
  },
} satisfies Record<string, (site: Deployment) => Undo | Promise<Undo>>;
export type Mistake = keyof typeof MISTAKES;

/** A lab of another name or in another checkout is simply another lab, and only servers have a provider. */
export function mistakesOn({ kind }: Deployment): readonly Mistake[] {
  const harmless: readonly Mistake[] = [
    ...(kind === 'local' ? (['stack renamed with its state path', 'stack in a clone'] as const) : []),
    ...(kind === 'machines' ? [] : (['credentials wrong'] as const)),
  ];
  return (Object.keys(MISTAKES) as Mistake[]).filter((name) => !harmless.includes(name));
}

/** Whether the other mistakes leave nothing that ties this stack to the cluster. It then deploys a lab, as it should. */
function isNewLab({ kind }: Deployment, mistake: Mistake, all: readonly Mistake[]): boolean {
  if (!all.includes('state lost')) return false;
  return kind === 'local'
    ? mistake === 'stack renamed'
    : mistake === 'stack moved to another platform' && all.includes('store lost');
}

export const MEMBER = 'quorate_member.members["a"]';
const MACHINE = {
  local: 'quorate_machine.machines["a"]',
  machines: 'quorate_stock_machine.a',
  hosts: 'quorate_hosted_machine.machines["a"]',
};

/** What people then run. */
const COMMANDS = {
  deploy: (site: Deployment) => site.deploy(),
  diff: (site: Deployment) => site.quorate('diff'),
  destroy: (site: Deployment) => site.quorate('destroy', '--auto-approve'),
  heal: (site: Deployment) => site.quorate('heal', '--patience', '0'),
  'terraform apply': (site: Deployment) => site.terraform('apply'),
  'terraform destroy': (site: Deployment) => site.terraform('destroy'),
  'terraform apply -target': (site: Deployment) => site.terraform('apply', `-target=${MEMBER}`),
  'terraform destroy -target': (site: Deployment) => site.terraform('destroy', `-target=${MACHINE[site.kind]}`),
} satisfies Record<string, (site: Deployment) => Promise<Outcome>>;
type Command = keyof typeof COMMANDS;

/** Advice that discards data or voters. */
export const HARMFUL = /quorate (restore|recover|failover|remove)\b|QRT-TOTAL-LOSS|QRT-QUORUM-LOST/;

/** Seeds of the sequences. CI always has the same one. */
export function seeds(): readonly number[] {
  if (!EVERYTHING) return [Number(process.env['QUORATE_SEED'] || 1)];
  const first = chooseSeed();
  return Array.from({ length: SOAK ? 30 : 3 }, (_, index) => first + index);
}

/** What differs between the sequences of two stacks. */
interface Choices {
  /** @default all that are mistakes on this platform */
  readonly among?: readonly Mistake[];
  /** Reverts the last upgrade in the stack. At most one other mistake is then made. @default none */
  readonly revert?: (() => Undo) | undefined;
  /** A correct edit, which the mistakes must keep from being applied. It is undone with them. @default none */
  readonly pending?: () => Undo;
}

/**
 * Makes some mistakes, runs some commands, undoes the mistakes, and checks the invariants after every step.
 *
 * @returns whether `-target` got around the refusal of a downgrade, so that the last deploy replaced a node
 */
export async function playSequence(site: Deployment, seed: number, choices: Choices = {}): Promise<boolean> {
  const { among = mistakesOn(site), revert, pending } = choices;
  const sequence = fc.record({
    mistakes: fc.uniqueArray(fc.constantFrom(...among), {
      minLength: revert ? 0 : 1,
      maxLength: revert ? 1 : 3,
      selector: (name) => name.split(' ')[0],
    }),
    commands: fc.array(fc.constantFrom(...(Object.keys(COMMANDS) as Command[])), { minLength: 2, maxLength: 3 }),
  });
  const [{ mistakes, commands } = { mistakes: [], commands: [] }] = fc.sample(sequence, {
    seed,
    numRuns: 1,
    unbiased: true,
  });
  const story = [`seed ${seed}: ${mistakes.join(', ')}`];
  const undos: Undo[] = [];
  try {
    const before = await site.machines();
    let isTargeted = false;
    if (revert) undos.push(revert());
    if (pending) undos.push(pending());
    for (const name of mistakes.filter((one) => !isNewLab(site, one, mistakes))) {
      undos.unshift(await MISTAKES[name](site));
    }
    for (const name of commands) {
      const [done, status] = [await COMMANDS[name](site), await site.quorate('status')];
      story.push(`${name}: ${done.text}`, `status: ${status.text}`);
      expect(`${done.text} ${status.text}`).not.toMatch(HARMFUL);
      await site.serving();
      if (name === 'terraform apply -target' && mistakes.includes('stack renamed with its state path')) {
        // `-target` leaves out the cluster, whose plan would find the address in use. So the new stack gets empty servers.
        expect(await site.machines()).toEqual(expect.arrayContaining([...before]));
        story.push(`terraform destroy: ${(await site.terraform('destroy', '-refresh=false')).text}`);
      }
      // The cluster's plan also refuses a downgrade. Without it the slot gets an empty node, which never joins.
      isTargeted ||= revert !== undefined && mistakes.length === 0 && name === 'terraform apply -target';
      if (isTargeted) expect(await site.machines()).toEqual(expect.arrayContaining([...before]));
      // A lab whose state is lost moves to new machines. Everywhere else nothing is created or destroyed.
      else if (site.kind !== 'local') expect(await site.machines()).toEqual(before);
    }
    for (const undo of undos.splice(0)) await undo();
    story.push(`after undoing it: ${await site.deployed()}`);
    await site.healthy();
    return isTargeted;
  } catch (error) {
    for (const undo of undos) await undo();
    throw new Error(story.join('\n\n'), { cause: error });
  }
}
