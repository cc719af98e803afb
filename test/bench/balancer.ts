import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BalancerClient, startBalancer, stopBalancer } from '../../src/drivers/index.js';
import { randomMachineAddress } from '../../src/drivers/loopback.js';
import { waitUntil } from '../../src/lib/index.js';
import { readPidFile } from '../../src/lib/pid-file.js';
import { PORTS } from '../../src/schema/index.js';
import { certificate } from '../support/drivers/balancer/certificate.js';
import { balancerProgram } from '../support/drivers/balancer/program.js';
import { measure } from './balancer/measure.js';
import { startTarget } from './balancer/target.js';

const MEASURE_MS = 2_000;

/**
 * What the load balancer costs, in one line. Measures an echo service directly and through the balancer, which runs in
 * a process of its own as in an environment. Takes about six times {@link MEASURE_MS}.
 */
export async function benchBalancer(): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'quorate-bench-'));
  const root = join(dir, '.quorate');
  const address = randomMachineAddress();
  const target = await startTarget({ address, port: PORTS.api, probe: PORTS.probe, pair: await certificate() });
  try {
    const program = await balancerProgram(dir);
    const record = await startBalancer({ root, environment: 'bench', program, address: randomMachineAddress() });
    const client = new BalancerClient(record.socket);
    await client.attach('a-00000000', address);
    const isHealthy = async () => ((await client.status()).targets[0]?.state === 'healthy' ? true : undefined);
    if (!(await waitUntil(isHealthy, { deadlineMs: 5_000 }))) throw new Error('the target never turned healthy');

    const direct = await measure({ host: address, port: PORTS.api }, MEASURE_MS);
    const balanced = await measure({ host: record.address, port: PORTS.api }, MEASURE_MS);
    const added = Math.round((balanced.roundTrip.median - direct.roundTrip.median) * 1_000) / 1_000;
    const megabytes = await residentMegabytes(join(record.home, 'balancer.pid'));
    return (
      `load balancer: adds ${added} ms to a round trip of ${direct.roundTrip.median} ms, ` +
      `${balanced.connectionsPerSecond} new connections/s (${direct.connectionsPerSecond} without it), ${megabytes} MB`
    );
  } finally {
    await stopBalancer(root, 'bench');
    await target.terminate();
    await rm(dir, { recursive: true });
  }
}

async function residentMegabytes(pidFile: string): Promise<number> {
  const pid = (await readPidFile(pidFile))?.pid;
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  return Math.round(Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1_024);
}
