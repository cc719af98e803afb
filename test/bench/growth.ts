// Whether the everyday commands grow faster than what an environment has recorded.
import { existsSync, linkSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { App } from 'cdktf';
import { auditFileOf, auditNameAt } from '../../src/schema/index.js';
import { Lab } from '../support/labs/lab.js';
import { manyApplications } from '../support/stacks/many-applications.js';
import { type Figure, seconds } from './measure.js';

const HOUR = 3_600_000;
/** The large input: a year with an operation every four hours, and hourly files of three nodes' audit logs. */
const LARGE = { hours: 8_760, snapshots: 2_000, applications: 4_000 };

const COMMANDS = [
  'status ENV',
  'doctor ENV',
  'deploy ENV --auto-approve',
  'snapshot list ENV',
  'snapshot take ENV',
  'store log ENV',
  `evidence ENV --year ${new Date().getUTCFullYear() - 1} --json`,
  'logs ENV --audit --since 366d --path secret/data/app7',
];

/** Processor time of each command with the large input, against that with a tenth of it. */
export async function benchGrowth(runs: number): Promise<Figure[]> {
  const variables = { QUORATE_LAB_SEAL: 'static', QUORATE_LAB_ENGINE: 'openbao@2.7.2', QUORATE_LAB_NODES: '1' };
  const lab = Lab.create({ label: 'bench', variables });
  const measure = async (share: number) => {
    await record(lab, share);
    const samples = new Map<string, number[]>();
    for (const command of COMMANDS) {
      const times: number[] = [];
      await seconds(runs, async () => times.push(await processorSeconds(lab, command)));
      samples.set(`quorate ${command}`, times.slice(1));
    }
    const synthesize = async () => {
      const app = new App({ outdir: join(lab.home, 'synthesized') });
      manyApplications(app, LARGE.applications * share);
      app.synth();
    };
    return samples.set('synthesis of applications, elapsed time', await seconds(runs, synthesize));
  };
  try {
    await lab.deploy();
    const [usual, large] = [await measure(0.1), await measure(1)];
    return [...large].map(([name, samples]) => ({
      ...{ name, unit: 's', target: null, samples },
      against: { name: 'a tenth of the input', samples: usual.get(name) ?? [] },
    }));
  } finally {
    await lab.remove();
  }
}

/** Of the command and the programs that it has waited for. */
async function processorSeconds(lab: Lab, command: string): Promise<number> {
  const words = command.replace('ENV', lab.environment).split(' ');
  const script = 'TIMEFORMAT="used %U %S"; time node bin/quorate.mjs "$@" > /dev/null';
  const { exitCode, text } = await lab.run('bash', ['-c', script, 'bash', ...words]);
  if (exitCode !== 0) throw new Error(text);
  const [, user, system] = /^used (\S+) (\S+)$/m.exec(text) ?? [];
  return Number(user) + Number(system);
}

/** Adds this share of the large input to the environment. What is there already is written again. */
async function record(lab: Lab, share: number): Promise<void> {
  const write = (key: string, body: string | Uint8Array) => {
    mkdirSync(dirname(join(lab.store, key)), { recursive: true });
    writeFileSync(join(lab.store, key), body);
  };
  const now = Math.floor(Date.now() / HOUR) * HOUR;
  for (let hour = 1; hour <= LARGE.hours * share; hour += 1) {
    const time = now - hour * HOUR;
    for (const node of ['a-00000000', 'b-00000000', 'c-00000000']) {
      const { name, body } = await auditFileOf(auditLines(time, node), { environment: lab.environment, node });
      write(`history/audit/${name}`, body);
    }
    if (hour % 4 === 0) write(`history/operations/${String(1e6 - hour).padStart(8, '0')}`, operation(time, 1e6 - hour));
  }
  const { id } = JSON.parse((await lab.quorate(['snapshot', 'take', lab.environment, '--json'])).stdout);
  const path = (name: string) => join(lab.store, 'snapshots', name);
  const manifest = JSON.parse(readFileSync(path(`${id}.json`), 'utf8'));
  for (let count = 1; count <= LARGE.snapshots * share; count += 1) {
    const time = now - count * 60_000;
    const copy = { ...manifest, id: `${auditNameAt(time)}-1`, index: 1, taken: new Date(time).toISOString() };
    if (!existsSync(path(`${copy.id}.snap`))) linkSync(path(`${id}.snap`), path(`${copy.id}.snap`));
    writeFileSync(path(`${copy.id}.json`), JSON.stringify(copy));
  }
}

function auditLines(time: number, node: string): Buffer {
  const lines = Array.from({ length: 20 }, (_, index) => ({
    time: new Date(time + index * 1_000).toISOString(),
    type: 'request',
    request: { id: node, operation: 'read', path: `secret/data/app${index}` },
  }));
  return Buffer.from(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
}

function operation(time: number, token: number): string {
  const common = { schema: 1, operation: `op-${token}`, kind: 'deploy', who: 'bench@example', token };
  const entries = Array.from({ length: 40 }, (_, index) => ({
    ...common,
    when: new Date(time + index * 1_000).toISOString(),
    step: index % 39 === 0 ? 'operation' : 'check the nodes',
    state: index % 2 === 0 ? 'started' : 'done',
  }));
  return JSON.stringify({ schema: 1, entries });
}
