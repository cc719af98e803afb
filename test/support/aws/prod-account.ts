import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { acquireEngine } from '../../../src/engine/index.js';
import type { Permissions } from '../../../src/platforms/aws/permissions/permissions.js';
import { type EngineRelease, type StatusReport, statusReport } from '../../../src/schema/index.js';
import type { Lab, Outcome } from '../labs/lab.js';
import { World, type WorldProps } from './platform/world.js';
import { prodLab } from './prod-lab.js';

const ENGINE = { name: 'vault', version: '1.21.4' } as const;
/** Time limit of a test that deploys. The provider of AWS waits for minutes by design, and a plan makes hundreds of calls. */
export const DEPLOYS = { timeout: 1_800_000 };
export const CDKTF = path.resolve('node_modules/.bin/cdktf');

/** The stack `prod` in an emulated account, in which operators may do what `quorate permissions` prints. */
export interface ProdAccount {
  readonly lab: Lab;
  /** Directory of the synthesised stack. */
  readonly stack: string;
  readonly world: World;
  readonly permissions: Permissions;
}

/** Prepares an account for the first deploy of the stack `prod`, with this engine and these texts of the stack replaced. */
export async function prodAccount(
  changes: Readonly<Record<string, string>> = {},
  release: EngineRelease = ENGINE,
  { environment, delays }: Partial<Pick<WorldProps, 'environment' | 'delays'>> = {},
): Promise<ProdAccount> {
  const { lab, stack } = prodLab('prod', environment);
  // For AWS only the vendor's release is accepted, unless the stack names a file.
  const { path: file, sha256 } = await acquireEngine(release, { policy: 'lab' });
  const engine = { "Engine.vault('1.21.4')": `Engine.file(${JSON.stringify({ ...release, path: file, sha256 })})` };
  for (const [from, to] of Object.entries({ ...engine, ...changes })) changeStack(lab, from, to);
  const synth = await lab.cdktf(['synth', lab.environment]);
  if (synth.exitCode !== 0) throw new Error(synth.text);
  const world = await World.open({ region: 'eu-west-1', firstSubnet: '10.20.0', environment: lab.environment, delays });
  await world.buckets.addStateBucket();
  // A first deploy is refused while the keys would be lost with the computer that deploys.
  const moved = await world.quorate(lab, ['store', 'move', lab.environment]);
  if (moved.exitCode !== 0) throw new Error(moved.text);
  const printed = await world.quorate(lab, ['permissions', lab.environment]);
  if (printed.exitCode !== 0) throw new Error(printed.text);
  const permissions: Permissions = JSON.parse(printed.stdout);
  await world.actAs('deployer', permissions.deployer);
  return { lab, stack, world, permissions };
}

/**
 * `cdktf deploy` by an operator, after which a plan has to be empty.
 *
 * @throws Error with everything that was printed, and what failed on the platform
 */
export async function deployProd(account: ProdAccount): Promise<{ readonly text: string; readonly seconds: number }> {
  const { lab, world } = account;
  const started = performance.now();
  const { exitCode, text } = await world.run(lab, CDKTF, ['deploy', lab.environment, '--auto-approve']);
  const seconds = Math.round((performance.now() - started) / 1_000);
  if (exitCode !== 0) throw new Error(`cdktf deploy exited with ${exitCode}:\n${text}\n${world.failures.join('\n')}`);
  if (!text.includes('No changes.')) await assertEmptyPlan(account);
  return { text, seconds };
}

/** Terraform by an operator, in the directory of the synthesised stack. */
export function terraformIn({ lab, world, stack }: ProdAccount, ...args: readonly string[]): Promise<Outcome> {
  return world.run(lab, 'terraform', [...args, '-no-color'], { cwd: stack });
}

/** @throws Error with the plan, unless Terraform finds nothing to change. */
export async function assertEmptyPlan(account: ProdAccount): Promise<void> {
  const { exitCode, text } = await terraformIn(account, 'plan', '-detailed-exitcode');
  if (exitCode !== 0) throw new Error(`the plan is not empty:\n${text.replaceAll(/^.*Refreshing state.*\n/gm, '')}`);
}

/** `quorate status --json` by an operator. */
export async function statusOfProd({ lab, world }: ProdAccount): Promise<StatusReport> {
  const { stdout, text } = await world.quorate(lab, ['status', lab.environment, '--json']);
  if (!stdout.startsWith('{')) throw new Error(text);
  return statusReport.parse(JSON.parse(stdout));
}

/** Replaces a text of the stack. */
export function changeStack(lab: Lab, from: string, to: string): void {
  const file = path.join(lab.dir, 'stacks', 'prod.ts');
  const text = readFileSync(file, 'utf8');
  if (!text.includes(from)) throw new Error(`the stack does not contain ${from}`);
  writeFileSync(file, text.replace(from, to));
}

/** Ends the account with everything in it. */
export async function closeAccount({ lab, world }: ProdAccount): Promise<void> {
  await world.close();
  // The account is gone, and `quorate down` refuses where it cannot ask one. Nothing of it runs on this computer.
  rmSync(lab.store, { recursive: true, force: true });
  writeFileSync(path.join(lab.dir, 'cdktf.json'), '{}');
  await lab.remove();
}
