// `npx tsx test/support/frozen/freeze.ts COMMIT`, as root on Linux: lets a release of `releases.ts` run a lab, and
// keeps what it has stored in `fixtures/COMMIT.tar.gz`. An archive is written once, and never edited.
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { homedir, hostname, tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { changeImage } from '../labs/other-image.js';
import { OldLab } from './old-lab.js';
import { archiveOf, filesBelow, isSince, RELEASES, SECRET } from './releases.js';

interface Step {
  readonly title: string;
  /** The first release that has the commands. @default all have them */
  readonly since?: string;
  readonly run: (old: OldLab, dir: string) => Promise<unknown>;
}

/** Each step leaves other kinds of documents in the store. */
const STEPS: readonly Step[] = [
  { title: 'deploy', run: (old) => old.deploy() },
  { title: 'write the secret', run: writeSecret },
  { title: 'rekey', run: rekey },
  { title: 'rotate the encryption key', run: (old) => old.run('keys rotate') },
  { title: 'replace the machine', run: replaceMachine },
  { title: 'restore', run: restore },
  { title: 'drill', run: (old) => old.run('drill restore') },
  { title: 'pull a snapshot', run: pull },
  { title: 'export the shares', run: (old, dir) => old.run('keys export', ['--to', path.join(dir, 'shares')]) },
  {
    title: 'do the routine work',
    since: 'b7673ae8',
    run: ({ lab }) => lab.quorate(['heal', lab.environment, '--routine']),
  },
  { title: 'begin a rollover', run: (old) => old.run('certs rollover') },
  { title: 'pause', run: (old) => old.run('pause') },
];

/** What `.quorate/ENV` has beside its documents. */
const LEFT_OUT = [
  /^machines\/[^/]+\/(?!machine\.json$)/,
  /^balancer\//,
  /(^|\/)\./,
  /^(ca\.pem|terraform\.tfstate\.backup)$/,
  // Manifests are small. One snapshot is kept whole, in `pulled`.
  /^snapshots\/.*\.(snap|held)$/,
];

async function writeSecret(old: OldLab): Promise<void> {
  const { token } = JSON.parse(await old.ceremony('keys root'));
  await old.engine(token, 'secrets', 'enable', `-path=${SECRET.mount}`, 'kv');
  await old.engine(token, 'write', SECRET.path, `${SECRET.field}=${old.release.commit}`);
  await old.engine(token, 'token', 'revoke', '-self');
}

/** Only people verify their new shares, so that custody is also frozen in the middle of a rekey. */
async function rekey(old: OldLab): Promise<void> {
  await old.ceremony('keys rekey');
  if (old.release.custody === 'pgp') await old.ceremony('keys verify', '--new');
}

async function replaceMachine(old: OldLab): Promise<void> {
  changeImage(old.lab);
  await old.deploy();
}

async function restore(old: OldLab): Promise<void> {
  const { id } = JSON.parse(await old.run('snapshot take', ['--json']));
  await old.run('restore', ['--snapshot', id]);
}

async function pull(old: OldLab, dir: string): Promise<void> {
  // The key of a transit seal ends with the lab's seal server.
  const command = old.release.seal === 'transit' ? 'snapshot escrow' : 'snapshot take';
  const { id } = JSON.parse(await old.run(command, ['--json']));
  await old.run('snapshot pull', [id, '--to', path.join(dir, 'pulled')]);
}

function copyStore(from: string, to: string): void {
  const stored = filesBelow(from).filter((name) => !LEFT_OUT.some((pattern) => pattern.test(name)));
  for (const name of stored) cpSync(path.join(from, name), path.join(to, name));
}

function assertNeutral(dir: string): void {
  const traces = [`${homedir()}/`, process.cwd(), `@${hostname()}"`, `"${hostname()}"`];
  const hasTrace = (name: string) => traces.some((trace) => readFileSync(path.join(dir, name)).includes(trace));
  const found = filesBelow(dir).filter(hasTrace);
  if (found.length > 0) throw new Error(`these files in ${dir} have a path or the name of this host: ${found}`);
}

const release = RELEASES.find(({ commit }) => commit === process.argv[2]);
if (!release) throw new Error(`expected a commit of releases.ts, received ${process.argv[2]}: add it there first`);

const dir = mkdtempSync(path.join(tmpdir(), 'export-'));
const old = await OldLab.create(release);
try {
  for (const { title, since, run } of STEPS) {
    if (since && !isSince(release, since)) continue;
    process.stdout.write(`${release.commit}: ${title}\n`);
    await run(old, dir);
  }
  old.writeKeys(path.join(dir, 'keys'));
  copyStore(old.lab.store, path.join(dir, '.quorate', old.lab.environment));
} finally {
  await old.lab.remove();
}
assertNeutral(dir);
await execa('tar', ['--sort=name', '--numeric-owner', '-czf', archiveOf(release), '-C', dir, '.']);
rmSync(dir, { recursive: true });
