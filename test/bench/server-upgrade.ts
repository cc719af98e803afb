import { setTimeout as delay } from 'node:timers/promises';
import { entryOf } from '../support/labs/counting-client.js';
import { Lab } from '../support/labs/lab.js';
import { LabAccess } from '../support/labs/lab-access.js';
import { lastReport } from '../support/labs/last-report.js';
import { nodeOn, RentedServers } from '../support/platforms/hosts/rented.js';
import { RoamingClient } from '../support/platforms/hosts/roaming-client.js';
import type { Server } from '../support/platforms/hosts/servers.js';
import { until } from '../support/until.js';
import { SETTLED_MS } from './command.js';
import { type Figure, figuresOf, type Run } from './measure.js';
import { FIRST_DEPLOY, profiledDeploy, UPGRADE } from './phases.js';

const BARE = 'gap of a bare step-down';
const LAB = "a lab's upgrade";

/** A patch upgrade on three stock servers and in a lab, and other ways to move leadership, as independent clients see them. */
export function benchServerUpgrade(runs: number, from: string, to: string): Promise<Figure[]> {
  const against = (name: string) => (name.startsWith('gap') ? BARE : name === 'upgrade' ? LAB : undefined);
  return figuresOf(runs, async () => ({ ...(await inLab(from, to)), ...(await onServers(from, to)) }), against);
}

/** Runs the work while clients write, each with its own list of addresses. */
async function withClients(access: LabAccess, known: readonly string[][], work: () => Promise<unknown>) {
  const first = known[0]?.[0] ?? '';
  const [{ ca }, admin] = await Promise.all([entryOf(access, first), access.admin(first)]);
  const clients = known.map((addresses) => new RoamingClient(addresses, { ca }, admin.tokenInUse ?? '', 50));
  await delay(1_000)
    .then(work)
    .finally(() => Promise.all(clients.map((client) => client.stop())));
  if (clients.some(({ moves }) => moves.length === 0)) throw new Error('a client has seen no other leader');
  return clients as [RoamingClient, ...RoamingClient[]];
}

async function inLab(from: string, to: string): Promise<Run> {
  const variables = { QUORATE_LAB_SEAL: to.startsWith('vault') ? 'transit' : 'static', QUORATE_LAB_ENGINE: from };
  const lab = Lab.create({ label: 'bench', variables });
  const access = new LabAccess(lab);
  try {
    const run = await profiledDeploy(lab, "a lab's first deploy", FIRST_DEPLOY);
    await delay(SETTLED_MS);
    await withClients(access, [[await access.balancer()]], async () =>
      Object.assign(run, await profiledDeploy(lab, LAB, UPGRADE, { QUORATE_LAB_ENGINE: to })),
    );
    return run;
  } finally {
    await access.close();
    await lab.remove();
  }
}

async function onServers(from: string, to: string): Promise<Run> {
  const { rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three']);
  const { lab, rig, access } = rented;
  const healthy = () => until('it is healthy', async () => (await lab.status()).healthy || { not: false }, 120_000);
  const leaderLast = async (restMs: number) => {
    const [status] = await Promise.all([lab.status(), delay(restMs)]);
    const leads = (server: Server) => Number(nodeOn(status, server).id === status.leader);
    const order = servers.toSorted((a, b) => leads(a) - leads(b));
    return { order, addresses: order.map(({ address }) => address) as [string, ...string[]] };
  };
  try {
    rented.declare(servers, from, { performanceMultiplier: 1 });
    const run = await profiledDeploy(lab, 'first deploy', FIRST_DEPLOY);

    const [standby] = (await leaderLast(0)).addresses;
    const stepDown = async () => (await access.admin(standby)).stepDown().then(() => delay(4_000));
    const [bare] = await withClients(access, [[standby]], stepDown);

    // A node that has stepped down sleeps for ten seconds.
    const { order, addresses } = await leaderLast(7_000);
    const [roaming, fixed] = await withClients(access, [addresses, [addresses[0]]], async () => {
      for (const { name } of order) {
        await rig.run(name, "systemctl restart 'quorate-*-engine.service'");
        await delay(3_000).then(healthy);
      }
    });

    rented.declare(servers, to, { performanceMultiplier: 1 });
    const [client] = await withClients(access, [[addresses[0]]], async () =>
      Object.assign(run, await profiledDeploy(lab, 'upgrade', UPGRADE)),
    );
    const { canary, no_tolerance_ms } = lastReport(lab).report;
    if (canary?.lost !== 0) throw new Error('writes were lost, or not measured');
    const [moved = 0] = client.moves;
    const move = client.gaps.findLast(({ to }) => to <= moved) ?? { from: 0, to: 0 };
    const others = client.gaps
      .filter((gap) => gap !== move)
      .map(({ from, to }) => `${to - from} ms at ${from - moved} ms`);
    const failed = client.failures
      .filter(({ at }) => at < move.from || at > move.to)
      .map(({ at, reason }) => `${reason} at ${at - moved} ms`);
    process.stdout.write(
      `${client.moves.length} move, ${client.written} writes; besides: ${JSON.stringify([...others, ...failed])}\n`,
    );
    return {
      ...run,
      [BARE]: bare.gapMs / 1000,
      'gap of a rolling restart, with all addresses': roaming.gapMs / 1000,
      'gap of a rolling restart, with one': (fixed?.gapMs ?? Number.NaN) / 1000,
      'gap of the upgrade, with one': client.gapMs / 1000,
      'gap of its leadership move': (move.to - move.from) / 1000,
      'gap in its report': (canary.gap?.ms ?? Number.NaN) / 1000,
      'time without tolerance': (no_tolerance_ms ?? Number.NaN) / 1000,
    };
  } finally {
    await rented.stop();
  }
}
