import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { quotedWord } from '../../../../src/lib/index.js';

const cloudConfig = z.object({ bootcmd: z.array(z.array(z.string())).default([]) });

/**
 * Has a machine run the `bootcmd` of its user data where cloud-init does: before the boot's first phase has ended. What
 * waits for that phase waits for ever, and so does the boot.
 */
export async function runEarly(root: string, userData: string): Promise<void> {
  const { bootcmd } = cloudConfig.parse(JSON.parse(userData.replace(/^#cloud-config\n/, '')));
  const units = join(root, 'etc/systemd/system');
  const commands = bootcmd.map((words) => words.map(quotedWord).join(' ')).join('\n');
  await writeFile(join(root, 'etc/early-commands'), `#!/bin/sh\n${commands}\n`, { mode: 0o755 });
  const unit = `[Unit]
DefaultDependencies=no
Before=sysinit.target
After=systemd-remount-fs.service
[Service]
Type=oneshot
ExecStart=/etc/early-commands
`;
  await writeFile(join(units, 'early-commands.service'), unit);
  await mkdir(join(units, 'sysinit.target.wants'), { recursive: true });
  await symlink('../early-commands.service', join(units, 'sysinit.target.wants/early-commands.service'));
}
