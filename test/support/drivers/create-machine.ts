// Runs one create of the process driver in a process of its own, to be killed in the middle of it.
import type { MachineSpec } from '../../../src/drivers/index.js';
import { ProcessDriver } from '../../../src/drivers/process/process-driver.js';

const [root = '', spec = ''] = process.argv.slice(2);
const record = await new ProcessDriver(root).create(JSON.parse(spec) as MachineSpec);
process.stdout.write(`${JSON.stringify(record)}\n`);
setInterval(() => {}, 1_000);
