import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import type { Lab } from '../labs/lab.js';
import { startAws } from './aws-server.js';
import { providerVariables } from './provider.js';

const synthesised = z.looseObject({ terraform: z.looseObject({ backend: z.unknown() }) });

/** An empty account of the emulator, in which a stack can be planned without root. */
export interface Planning {
  /** Variables with which Terraform finds its provider of AWS. */
  readonly provider: Readonly<Record<string, string>>;
  /** Variables with which the provider finds the account. */
  readonly account: Readonly<Record<string, string>>;
  stop(): Promise<void>;
}

/** Starts an account for plans of a synthesised stack, whose state becomes a file. */
export async function startPlanning(lab: Pick<Lab, 'dir'>, stack: string): Promise<Planning> {
  const file = path.join(stack, 'cdk.tf.json');
  const { terraform, ...rest } = synthesised.parse(JSON.parse(readFileSync(file, 'utf8')));
  writeFileSync(file, JSON.stringify({ ...rest, terraform: { ...terraform, backend: undefined } }));
  const provider = await providerVariables(path.join(lab.dir, '../providers'));
  const { url, stop } = await startAws();
  const account = { AWS_ENDPOINT_URL: url, AWS_ACCESS_KEY_ID: 'tests', AWS_SECRET_ACCESS_KEY: 'of-no-use-elsewhere' };
  return { provider, account, stop };
}
