import { readFileSync } from 'node:fs';
import { AgentClient } from '../../../../src/channel/index.js';
import { openEc2, openTargetGroups } from '../../../../src/cloud-clients/aws/index.js';
import { waitUntil } from '../../../../src/lib/index.js';
import { Ec2Client } from '../../../../src/platforms/aws/client/client.js';
import { MachineRegistry } from '../../../../src/platforms/machine-registry.js';
import { reasonOf } from '../../../../src/schema/index.js';
import { MemoryStore } from '../../state/memory-store.js';

/**
 * Runs in the operators' network: enrols the only machine of an environment, terminates it, and prints how each step
 * ended.
 */
const [, , environment = '', key = '', region = ''] = process.argv;
const FOUND_MS = 60_000;
const ec2 = await openEc2({ region });
const registry = new MachineRegistry(new MemoryStore());
const operatorKey = async () => readFileSync(key, 'utf8');
const client = new Ec2Client({ environment, ec2, groups: openTargetGroups({ region }), registry, operatorKey });

const machine = await waitUntil(async () => (await client.machines())[0], { deadlineMs: FOUND_MS, intervalMs: 500 });
if (machine === undefined) throw new Error(`EC2 tells of no machine of ${environment}`);
const { id } = machine;
const before = await client.channel(id).then(() => 'reached', reasonOf);
await client.meet(id, AbortSignal.timeout(FOUND_MS));
const { identity } = await new AgentClient(await client.channel(id)).status();
const instance = (await registry.get(id))?.instance ?? '';
const shielded = await ec2.terminate(instance).then(() => 'ended', reasonOf);
await client.release(id);
await ec2.terminate(instance);
process.stdout.write(`${JSON.stringify({ before, identity, id, shielded, left: await client.machines() })}\n`, () =>
  process.exit(0),
);
