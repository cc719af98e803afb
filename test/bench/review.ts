import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { canonical } from '../../src/review/value/equal.js';
import { blueGreen } from '../support/review/clusters.js';
import { LARGE_PLANS } from '../support/review/large-plans.js';
import { change, type SyntheticChange } from '../support/review/plans.js';
import { describe, type Figure } from './measure.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** What a project has of Quorate. In a checkout, each command looks first whether a source has changed. */
const PACKAGE = ['bin', 'dist/quorate', 'package.json'];
const FORMS = ['md', 'html', 'json', 'sarif'];

/** Prints the program's peak memory and processor time when it ends. */
const PRELOAD = `data:text/javascript,process.on('exit',()=>{const{maxRSS,userCPUTime,systemCPUTime}=process.resourceUsage();process.stderr.write('used '+maxRSS+' '+(userCPUTime+systemCPUTime)+'\\n')})`;

/** Figures of a review as a user runs it: start, reading, the reports, writing them. */
export function benchReview(runs = 5): Figure[] {
  return [
    ...measured(changing(100), 'terminal', runs, { seconds: 0.3 }),
    ...measured(changing(1_000), 'all reports', runs),
    ...measured(changing(10_000), 'markdown', runs, { seconds: 0.7 }),
    ...measured(changing(10_000), 'all reports', runs, { seconds: 2, megabytes: 200 }),
    ...measured(changing(50_000), 'all reports', Math.min(runs, 3)),
    ...measured(standing(10_000), 'markdown', runs),
    ...Object.entries(LARGE_PLANS).flatMap(([name, changes]) =>
      [400, 4_000].flatMap((count) => {
        const sample = { name: `${count} ${name}`, plan: planOf(changes(count)) };
        return measured(sample, 'terminal', runs, { seconds: 5 });
      }),
    ),
  ];
}

interface Sample {
  readonly name: string;
  /** The JSON of the plan. */
  readonly plan: string;
}

function measured(
  { name, plan: json }: Sample,
  reports: 'terminal' | 'markdown' | 'all reports',
  runs: number,
  targets: { readonly seconds?: number; readonly megabytes?: number } = {},
): Figure[] {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-bench-review-'));
  try {
    const plan = join(dir, 'plan.json');
    writeFileSync(plan, json);
    const installed = join(dir, 'node_modules/quorate');
    for (const part of PACKAGE) cpSync(join(ROOT, part), join(installed, part), { recursive: true });
    const program = join(installed, 'bin/quorate.mjs');
    const options =
      reports === 'all reports'
        ? FORMS.flatMap((form) => ['--out', join(dir, `report.${form}`)])
        : ['--format', reports];
    run(program, plan, options);
    const samples = Array.from({ length: runs }, () => run(program, plan, options));
    const what = `review of ${name}, ${reports}`;
    return [
      { name: what, unit: 's', target: targets.seconds ?? null, samples: samples.map(({ seconds }) => seconds) },
      { name: `${what}, processor time`, unit: 's', target: null, samples: samples.map(({ processor }) => processor) },
      {
        name: `${what}, peak memory`,
        unit: 'MB',
        target: targets.megabytes ?? null,
        samples: samples.map(({ megabytes }) => megabytes),
      },
    ];
  } finally {
    rmSync(dir, { recursive: true });
  }
}

interface Usage {
  readonly seconds: number;
  readonly processor: number;
  readonly megabytes: number;
}

function run(program: string, plan: string, options: readonly string[]): Usage {
  const script = `node --import "$PRELOAD" "$PROGRAM" review "$@" 2>&1 >/dev/null; status=$?; [ $status -le 4 ] && [ $status -ne 1 ]`;
  const env = { ...process.env, PRELOAD, PROGRAM: program };
  const start = performance.now();
  const output = execFileSync('sh', ['-c', script, 'sh', plan, ...options], { env, encoding: 'utf8' });
  const seconds = (performance.now() - start) / 1000;
  const [, kilobytes, microseconds] = /used (\d+) (\d+)/.exec(output) ?? [];
  return { seconds, processor: Number(microseconds) / 1e6, megabytes: Number(kilobytes) / 1024 };
}

/** One version of an object of a large stack, with keys in order as Terraform writes them. */
function ordinary(index: number, version: number) {
  const policy = (action: string) =>
    JSON.stringify({ Statement: [{ Effect: 'Allow', Action: [action, 's3:GetObject'], Resource: '*' }] });
  return {
    id: `r-${index}`,
    ami: `ami-${version}`,
    tags: { Name: `n${index}`, team: 'platform', version: String(version) },
    rules: [
      { port: 443, cidr: '10.0.0.0/8' },
      { port: 80 + version, cidr: '10.1.0.0/16' },
    ],
    description: `resource number ${index} of the stack, version ${version}`,
    password: createHash('sha256').update(`${index}`).digest('base64').slice(0, 20),
    ...(index % 50 === 0 ? { policy: policy(version === 1 ? 's3:PutObject' : 's3:*') } : {}),
  };
}

const addressOf = (index: number) => `module.m${index % 100}.aws_instance.x["${index}"]`;

/** A plan that changes everything: our cluster, and resources of which most are created, some changed, some replaced. */
function changing(resources: number): Sample {
  const changes = Array.from({ length: resources }, (_, index): SyntheticChange => {
    const address = addressOf(index);
    const [before, after] = [ordinary(index, 1), ordinary(index, 2)];
    if (index % 10 < 6) return { address, actions: ['create'], after };
    if (index % 10 < 9) return { address, actions: ['update'], before, after, afterSensitive: { password: true } };
    return { address, actions: ['delete', 'create'], before, after, replacePaths: [['ami']] };
  });
  return { name: `${resources} changes`, plan: planOf([...blueGreen(), ...changes]) };
}

/** A plan that changes one resource in fifty. Terraform writes each of the others four times. */
function standing(resources: number): Sample {
  const changes = Array.from({ length: resources }, (_, index): SyntheticChange => {
    const before = ordinary(index, 1);
    if (index % 50 > 0) return { address: addressOf(index), actions: ['no-op'], before, after: before };
    return { address: addressOf(index), actions: ['update'], before, after: ordinary(index, 2) };
  });
  const module = (version: 'before' | 'after') => ({
    root_module: {
      resources: changes.map((one) => ({
        ...change(one),
        change: undefined,
        values: one[version],
        sensitive_values: {},
      })),
    },
  });
  const plan = planOf(changes, { planned_values: module('after'), prior_state: { values: module('before') } });
  return { name: `${resources} resources of which ${resources / 50} change`, plan };
}

function planOf(changes: readonly SyntheticChange[], more: object = {}): string {
  const plan = { format_version: '1.2', terraform_version: '1.11.4', applyable: true, complete: true, errored: false };
  return canonical({ ...plan, ...more, resource_changes: changes.map(change) });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const figure of benchReview(Number(process.argv[2] ?? 5))) process.stdout.write(`${describe(figure)}\n`);
}
