import { Lab } from '../support/labs/lab.js';
import { SLOW_LINK } from '../support/platforms/hosts/link.js';
import { Newcomer, twoCommands } from '../support/platforms/hosts/newcomer.js';
import { RentedServers } from '../support/platforms/hosts/rented.js';
import { makeServers, type Server } from '../support/platforms/hosts/servers.js';
import { startRig } from '../support/stock/rig.js';
import { type Figure, figuresOf, type Run } from './measure.js';
import { idleSeconds } from './phases.js';

const LAB = "a lab's deploy";
const NAMES = ['one', 'two', 'three'];

async function timed(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return (performance.now() - start) / 1000;
}

/** From an empty directory to a cluster on three stock servers, which share this machine's processors. */
export async function benchServers(runs: number): Promise<Figure[]> {
  const newcomer = await Newcomer.arrive();
  let count = 0;
  const measure = async () => {
    const lab = Lab.create({
      label: 'bench',
      variables: { QUORATE_LAB_SEAL: 'static', QUORATE_LAB_ENGINE: 'openbao@2.7.2' },
    });
    const inLab = await timed(() => lab.deploy()).finally(() => lab.remove());
    return { [LAB]: inLab, ...(await start(newcomer, ++count)) };
  };
  try {
    // This downloads the engine.
    await start(newcomer, 0);
    return await figuresOf(runs, measure, () => LAB);
  } finally {
    newcomer.leave();
  }
}

/** The first deploy through a jump host at 20 Mbit/s and 40 ms, and on the same link unshaped. */
export async function benchSlowLink(runs: number, engine: string): Promise<Figure[]> {
  const [fast, slow, transfer]: [number[], number[], number[]] = [[], [], []];
  while (slow.length < runs) {
    for (const shape of [undefined, SLOW_LINK]) {
      const { rented, servers } = await RentedServers.start('nspawn', NAMES);
      try {
        rented.link.shape = shape;
        rented.declare(servers, engine, { performanceMultiplier: 1 });
        (shape ? slow : fast).push(await timed(() => rented.lab.deploy()));
        if (shape) transfer.push((await rented.compressedBytes()) / shape.bytesPerSecond);
      } finally {
        await rented.stop();
      }
    }
  }
  const against = { name: 'the transfer of one compressed image', samples: transfer };
  const added = slow.map((seconds, run) => seconds - (fast[run] ?? Number.NaN));
  return [
    { name: 'first deploy on the fast link', unit: 's', target: null, samples: fast },
    { name: 'what the slow link adds', unit: 's', target: null, samples: added, against },
  ];
}

async function start(newcomer: Newcomer, run: number): Promise<Run> {
  const rig = await startRig({ kind: 'nspawn' });
  try {
    const servers = await makeServers(rig, NAMES);
    const type = newcomer.workstation(`run-${run}`, servers[0] as Server);
    const [init, deploy] = twoCommands(servers);
    const idle = idleSeconds();
    const [first, second] = [await timed(() => type(init)), await timed(() => type(deploy))];
    return { 'init --hosts': first, 'first deploy': second, both: first + second, 'both: idle': idleSeconds() - idle };
  } finally {
    await rig.stop();
  }
}
