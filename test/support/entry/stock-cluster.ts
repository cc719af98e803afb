import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Lab } from '../labs/lab.js';
import { mainOf } from '../labs/main-of.js';
import { engineOf } from '../labs/openbao.js';
import type { Rig } from '../stock/rig.js';

const SERVER = fileURLToPath(new URL('../stock/server.js', import.meta.url));

/** What differs between the stacks of these suites; all are expressions. */
export interface Stack {
  readonly entry: string;
  /** Another one replaces the machines. @default 'one' */
  readonly generation?: string;
  /** Further properties of the cluster. @default none */
  readonly props?: Readonly<Record<string, string>>;
}

function stackOf(rig: Rig, environment: string, { entry, generation = 'one', props }: Stack): string {
  const platform = `Platform.machines({
    zones: ['one', 'two', 'three'],
    machine: (scope, request) => rigAt('${rig.dir}').server(scope, '${generation}', request),
    entry: ${entry},
    members: ['${rig.network}'],
    operators: ['${rig.operator}/32'],
    clients: ['${rig.operator}/32'],
    stateCommand: '${rig.stateCommand} "$QUORATE_MACHINE_NAME" | sed s/off/stopped/',
  })`;
  // A load balancer of the test listens on the operator's address.
  const names = `['${rig.operator}']`;
  const all = { engine: engineOf('openbao'), seal: 'Seal.static()', custody: 'Custody.lab()', names, ...props };
  return mainOf([{ environment }], all)
    .replace('Platform.local()', () => platform)
    .replace('import { Custody', `import { rigAt } from '${SERVER}';\nimport { Certificate, Entry, Custody`);
}

/** A project whose cluster runs on the stock machines of a rig, and a way to change its stack. */
export function labOn(rig: Rig, stack: Stack): { readonly lab: Lab; change(next: Stack): void } {
  // The store is a directory, as on somebody's own computer.
  const variables = { CI: '' };
  const lab = Lab.create({ label: 'entry', variables, main: (environment) => stackOf(rig, environment, stack) });
  const file = path.join(lab.dir, 'stacks', 'main.ts');
  return { lab, change: (next) => writeFileSync(file, stackOf(rig, lab.environment, next)) };
}

const TRY_MS = 50;
const CONNECT_MS = 1_000;

/** Opens a connection every 50 ms while `work` runs. Prints and returns the longest time in which none was accepted. */
export async function longestGap(what: string, host: string, port: number, work: () => Promise<unknown>) {
  let [last, longest, isRunning] = [performance.now(), 0, true];
  const note = () => {
    longest = Math.max(longest, performance.now() - last);
    last = performance.now();
  };
  const trying = (async () => {
    for (; isRunning; await delay(TRY_MS)) {
      const socket = connect({ host, port, timeout: CONNECT_MS });
      const end = () => socket.destroy();
      socket.on('error', end).once('timeout', end).once('connect', note).once('connect', end);
    }
  })();
  try {
    await work();
  } finally {
    isRunning = false;
    await trying;
  }
  note();
  console.info(`${what}: no new connection for at most ${Math.round(longest)} ms`);
  return longest;
}
