import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { acquireOpenTofu } from '../../src/engine/acquire/opentofu.js';

/** Where there is no Terraform, puts Quorate's own OpenTofu on PATH under that name: CDKTF and some tests call it so. */
export async function provideTerraform(): Promise<void> {
  if (spawnSync('terraform', ['-help']).error === undefined) return;
  const tofu = await acquireOpenTofu();
  const link = join(dirname(tofu), 'for-tests', 'terraform');
  mkdirSync(dirname(link), { recursive: true });
  if (!existsSync(link)) symlinkSync(tofu, link);
  process.env['PATH'] = `${dirname(link)}${delimiter}${process.env['PATH']}`;
}
