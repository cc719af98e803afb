import { rmSync } from 'node:fs';
import { Balancer } from './balancer.js';
import { controlServer } from './control.js';
import { BALANCER_RULES } from './options.js';
import { balancerFiles, readBalancerRecord } from './record.js';
import { TargetStore } from './target-store.js';

/** Runs the balancer of this directory until SIGTERM. */
async function main(home: string): Promise<void> {
  const record = await readBalancerRecord(home);
  if (record === null) throw new Error(`${balancerFiles(home).record} is missing`);
  const { address, options, socket } = record;
  const rules = { ...BALANCER_RULES, prefer_active: process.argv[3] !== 'spread' };
  const balancer = new Balancer(address, { ...rules, ...options }, (target) => log('target', target));
  const store = new TargetStore(balancerFiles(home).targets);
  // Bind the address first: only one process can, and that one may replace a socket file that an earlier one left.
  await balancer.listen();
  for (const target of await store.read()) balancer.attach(target.id, target.address);

  const control = controlServer(balancer, store);
  rmSync(socket, { force: true });
  await new Promise<void>((listening, failed) => control.once('error', failed).listen(socket, listening));
  log('listening', { address, port: options.port, socket });

  process.once('SIGTERM', () => {
    rmSync(socket, { force: true });
    log('stopping', {});
    void balancer.close().then(() => process.exit(0));
  });
}

function log(event: string, fields: object): void {
  process.stdout.write(`${JSON.stringify({ time: new Date().toISOString(), event, ...fields })}\n`);
}

const home = process.argv[2];
if (!home) {
  process.stderr.write('The load balancer is started by its environment: balancer.mjs DIR [spread]\n');
  process.exit(1);
}
await main(home);
