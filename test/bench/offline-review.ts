import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { projectFiles } from '../../src/cli/init/files.js';
import { packageManagerOf } from '../../src/cli/init/package-manager.js';
import { git } from '../../src/cli/repository.js';
import { Lab } from '../support/labs/lab.js';
import { type Figure, seconds } from './measure.js';

const HOLDER = new URL('../support/custody/pgp/fixtures/gnupg-curve25519.asc', import.meta.url);
const HOSTS = JSON.stringify([1, 2, 3].map((n) => ({ address: `192.0.2.${n}` })));

/** The review of a pull request that upgrades three servers and adds an administrator, so that both stacks are planned. */
export async function benchOfflineReview(runs: number): Promise<Figure[]> {
  const lab = Lab.installed('prod');
  const write = (version: string, administrators: string) => {
    const style = { suffix: '', manager: packageManagerOf(lab.dir), withConfiguration: false } as const;
    const parts = { summary: [], properties: `platform: Platform.hosts(${HOSTS}),`, peerSeal: true, nodes: 3 };
    const files = {
      'stacks/holders/a.asc': readFileSync(HOLDER, 'utf8'),
      'stacks/administrators/prod.txt': administrators,
    };
    for (const [name, text] of Object.entries(projectFiles(style, { name: 'openbao', version }, { parts, files }))) {
      mkdirSync(dirname(join(lab.dir, name)), { recursive: true });
      writeFileSync(join(lab.dir, name), text);
    }
  };
  try {
    write('2.7.1', 'alice\n');
    for (const line of ['init', 'add --all', '-c user.name=bench -c user.email=bench@example.com commit --message Add'])
      git(lab.dir, line.split(' '));
    write('2.7.2', 'alice\nbob\n');
    const samples = await seconds(runs, async () => {
      const { text } = await lab.quorate(['review', '--stack', 'prod', '--against', 'HEAD']);
      if (!text.includes('blue/green') || !text.includes('bob added')) throw new Error(text);
    });
    return [{ name: 'offline review of both stacks', unit: 's', target: 10, samples }];
  } finally {
    rmSync(dirname(lab.dir), { recursive: true });
  }
}
