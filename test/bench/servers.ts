import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { bundle, operatorIdentityFor } from '../../src/custody/index.js';
import { gapOf } from '../../src/rollout-report/canary/sample.js';
import { Canary, clientsWith, loginProbe } from '../../src/rollout-report/index.js';
import { CERTIFICATE_MOUNT } from '../../src/schema/index.js';
import { lastReport } from '../support/labs/last-report.js';
import { SLOW_LINK } from '../support/platforms/hosts/link.js';
import { Newcomer, twoCommands } from '../support/platforms/hosts/newcomer.js';
import { RentedServers } from '../support/platforms/hosts/rented.js';
import { makeServers, type Server } from '../support/platforms/hosts/servers.js';
import { startRig } from '../support/stock/rig.js';
import { benchCommand, SETTLED_MS } from './command.js';
import type { Figure } from './measure.js';

const NAMES = ['one', 'two', 'three'];
const DNS_NAME = 'vault.example.com';

async function timed(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return (performance.now() - start) / 1000;
}

/** Three stock servers in systemd-nspawn, new for each run, compared with a lab. They share this machine's processors. */
export async function benchServers(runs: number): Promise<Figure[]> {
  const lab = await benchCommand(runs);
  const inLab = (name: string) => ({ name: "a lab's", samples: lab.find((one) => one.name === name)?.samples ?? [] });
  const [starts, upgrades, byName]: [number[][], number[][], number[][]] = [[], [], []];
  const newcomer = await Newcomer.arrive();
  try {
    // The first run downloads the engine.
    for (let run = 0; run <= runs; run += 1) starts.push(await start(newcomer, run));
  } finally {
    newcomer.leave();
  }
  while (upgrades.length < runs) upgrades.push(await timedUpgrade());
  while (byName.length < runs) byName.push(await gapByName());
  const figure = (name: string, all: number[][], at: number, like?: string): Figure => ({
    ...{ name, unit: 's', target: null },
    samples: all.map((one) => one[at] ?? Number.NaN),
    ...(like && { against: inLab(like) }),
  });
  return [
    figure('init --hosts, with npm install', starts.slice(1), 0),
    figure('first deploy', starts.slice(1), 1, 'quorate deploy from nothing'),
    figure('both, from an empty directory', starts.slice(1), 2, 'quorate deploy from nothing'),
    figure('upgrade through a jump host', upgrades, 0, 'quorate deploy of an upgrade of three'),
    figure('write gap at one address, as reported', upgrades, 1, 'write gap that it reports'),
    figure('write gap at a name for all addresses', byName, 0, 'write gap that it reports'),
  ];
}

/** The first deploy through a jump host at 20 Mbit/s and 40 ms, and on the same link unshaped. */
export async function benchSlowLink(runs: number): Promise<Figure[]> {
  const [fast, slow, transfer]: [number[], number[], number[]] = [[], [], []];
  while (slow.length < runs) {
    for (const shape of [undefined, SLOW_LINK]) {
      const { rented, servers } = await RentedServers.start('nspawn', NAMES);
      try {
        rented.link.shape = shape;
        rented.declare(servers, 'openbao@2.7.2', { performanceMultiplier: 1 });
        (shape ? slow : fast).push(await timed(() => rented.lab.deploy()));
        if (shape) transfer.push(rented.compressedBytes() / shape.bytesPerSecond);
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

async function start(newcomer: Newcomer, run: number): Promise<number[]> {
  const rig = await startRig({ kind: 'nspawn' });
  try {
    const servers = await makeServers(rig, NAMES);
    const type = newcomer.workstation(`run-${run}`, servers[0] as Server);
    const [init, deploy] = twoCommands(servers);
    const [first, second] = [await timed(() => type(init)), await timed(() => type(deploy))];
    return [first, second, first + second];
  } finally {
    await rig.stop();
  }
}

/** Runs `measure` with the upgrade of a new cluster that has these properties. */
async function withUpgrade<T>(
  properties: object,
  measure: (upgrade: () => Promise<unknown>, rented: RentedServers, servers: readonly Server[]) => Promise<T>,
): Promise<T> {
  const { rented, servers } = await RentedServers.start('nspawn', NAMES);
  const deploy = (engine: string) => {
    rented.declare(servers, engine, { performanceMultiplier: 1, ...properties });
    return rented.lab.deploy();
  };
  try {
    await deploy('openbao@2.6.2');
    await delay(SETTLED_MS);
    return await measure(() => deploy('openbao@2.7.2'), rented, servers);
  } finally {
    await rented.stop();
  }
}

function timedUpgrade(): Promise<number[]> {
  return withUpgrade({}, async (upgrade, { lab }) => {
    const seconds = await timed(upgrade);
    const { canary } = lastReport(lab).report;
    if (canary?.lost !== 0) throw new Error(`writes were lost, or not measured: ${JSON.stringify(canary)}`);
    return [seconds, (canary.gap?.ms ?? Number.NaN) / 1000];
  });
}

/** The write gap of a client whose DNS name has the addresses of all servers. Like curl and Go, it tries them in turn. */
function gapByName(): Promise<number[]> {
  return withUpgrade({ measure: false, names: [DNS_NAME] }, async (upgrade, { access }, servers) => {
    const { working, signer } = access.environment;
    const { certificate: cert, key } = await operatorIdentityFor('operator', working, signer);
    const tls = { ca: bundle((await signer.authorities()).server), cert, key, servername: DNS_NAME };
    const dial = async () => {
      for (const { address } of servers) {
        const socket = connect(8200, address);
        if (await once(socket, 'connect').catch(() => null)) return socket;
      }
      throw new Error('no server accepts connections');
    };
    const probe = loginProbe(CERTIFICATE_MOUNT, 'gate');
    const canary = new Canary({
      address: `https://${DNS_NAME}:8200`,
      connect: clientsWith(tls, dial),
      probe,
      intervalMs: 100,
    });
    canary.start();
    const failure = await upgrade().then(
      () => null,
      (error: unknown) => error,
    );
    const samples = await canary.stop();
    if (failure) throw failure;
    if (samples.some(({ proof }) => proof === 'lost')) throw new Error('writes were lost');
    return [(gapOf(samples)?.gapMs ?? Number.NaN) / 1000];
  });
}
