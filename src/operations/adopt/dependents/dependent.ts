import { visible } from '../../../schema/index.js';

/** Something that relies on an old installation, and what a takeover does to it. Holds no secret. */
export interface Dependent {
  /** What `--allow-stop` takes, for example `listener:8300`. */
  readonly id: string;
  readonly name: string;
  /** Completes a sentence that begins with the name. */
  readonly outcome: string;
  /** How to keep it working. Only what stops has one. */
  readonly fix?: string;
}

export const stops = ({ fix }: Dependent): boolean => fix !== undefined;

/** Lists once what several servers have in common, with those servers in its name. What stops comes first. */
export function merged(servers: readonly (readonly [address: string, readonly Dependent[]])[]): Dependent[] {
  const found = new Map<string, { readonly dependent: Dependent; readonly addresses: Set<string> }>();
  for (const [address, dependents] of servers) {
    for (const dependent of dependents) {
      const key = JSON.stringify(dependent);
      found.set(key, { dependent, addresses: (found.get(key)?.addresses ?? new Set<string>()).add(address) });
    }
  }
  const all = [...found.values()].map(({ dependent, addresses }) =>
    addresses.size === servers.length
      ? dependent
      : { ...dependent, name: `${dependent.name} on ${[...addresses].join(', ')}` },
  );
  return [...all.filter(stops), ...all.filter((one) => !stops(one))];
}

/** One line for a plan. */
export function describeDependent({ id, name, outcome, fix }: Dependent): string {
  return visible(fix === undefined ? `${name} ${outcome}.` : `STOPS (${id}): ${name} ${outcome}. ${fix}`);
}
