import { setTimeout as delay } from 'node:timers/promises';
import { lastReport } from '../support/labs/last-report.js';
import { Newcomer, twoCommands } from '../support/platforms/hosts/newcomer.js';
import { RentedServers } from '../support/platforms/hosts/rented.js';
import { makeServers, type Server } from '../support/platforms/hosts/servers.js';
import { startRig } from '../support/stock/rig.js';
import { benchCommand, SETTLED_MS } from './command.js';
import type { Figure } from './measure.js';

const NAMES = ['one', 'two', 'three'];

async function timed(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return (performance.now() - start) / 1000;
}

/** Three stock servers in systemd-nspawn, new for each run, compared with a lab. They share this machine's processors. */
export async function benchServers(runs: number): Promise<Figure[]> {
  const lab = await benchCommand(runs);
  const inLab = (name: string) => ({ name: "a lab's", samples: lab.find((one) => one.name === name)?.samples ?? [] });
  const [starts, upgrades]: [number[][], number[][]] = [[], []];
  const newcomer = await Newcomer.arrive();
  try {
    // The first run downloads the engine.
    for (let run = 0; run <= runs; run += 1) starts.push(await start(newcomer, run));
  } finally {
    newcomer.leave();
  }
  while (upgrades.length < runs) upgrades.push(await upgrade());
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
    figure('write gap that it reports', upgrades, 1, 'write gap that it reports'),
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

async function upgrade(): Promise<number[]> {
  const { rented, servers } = await RentedServers.start('nspawn', NAMES);
  const deploy = (engine: string) => {
    rented.declare(servers, engine, { performanceMultiplier: 1 });
    return rented.lab.deploy();
  };
  try {
    await deploy('openbao@2.6.2');
    await delay(SETTLED_MS);
    const seconds = await timed(() => deploy('openbao@2.7.2'));
    const { canary } = lastReport(rented.lab).report;
    if (canary?.lost !== 0) throw new Error(`writes were lost, or not measured: ${JSON.stringify(canary)}`);
    return [seconds, (canary.gap?.ms ?? Number.NaN) / 1000];
  } finally {
    await rented.stop();
  }
}
