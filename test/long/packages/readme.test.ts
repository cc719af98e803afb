import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import packageJson from '../../../package.json' with { type: 'json' };
import { SUPPORT_AS_OF } from '../../../src/schema/index.js';
import { blocksOf } from '../../support/manual/pages.js';
import { CHECKOUT } from '../../support/package/project.js';
import { Workstation } from '../../support/package/workstation.js';
import { SOAK } from '../../support/soak.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const ARCHIVE = `quorate-${packageJson.version}.tgz`;
/** The option answers the questions that a reader answers at the terminal. */
const BLOCKS = blocksOf('../README', 'sh').map((block) => block.replace(/npx quorate (init|deploy)/g, '$& --yes'));
const [clone = '', servers = '', lab = ''] = BLOCKS;
const [up = '', tests = ''] = clone.split('\n');

describe.runIf(HAS_RIG)("the README's blocks, at the last commit", { timeout: 2_400_000 }, () => {
  let user: Workstation;
  beforeAll(async () => {
    expect(BLOCKS).toHaveLength(3);
    user = new Workstation();
    await user.type(`git clone --quiet '${CHECKOUT}' .`, 'clone');
  });
  afterAll(() => user.remove());

  test('a fresh clone deploys a lab, also when the vendor cannot be reached', async () => {
    const offline = { QUORATE_ENGINE_NEWS: '', QUORATE_ENGINE_MIRROR: 'http://127.0.0.1:1' };
    const printed = await user.type(`trap 'npm run down' EXIT\n${up}`, 'clone', offline);
    expect(printed).toContain('lab: healthy');
    expect(printed.match(/^Next:/gm)).toHaveLength(1);
    expect(printed).toContain('Back up (docs/guides/restore.md)');
  });

  test('a fresh clone passes its tests', async () => {
    // CI runs all of them in a clean checkout. The short form has those that need an engine and Terraform.
    const some = SOAK ? '' : ' -- test/integration/custody test/integration/terraform';
    expect(await user.type(`${tests}${some}`, 'clone')).toMatch(/Tests +\d+ passed/);
  });

  test('three servers become a cluster', async () => {
    await user.type(servers.replace(/(?<=--hosts )\S+/, await user.rentServers()), 'clone');
    expect(await user.type('npx quorate status prod', 'secrets')).toMatch(/^prod: healthy.*\n.*3 voters/);
  });

  test('the archive gives a project with a lab', async () => {
    expect(await user.type(`cp ../secrets/${ARCHIVE} .\n${lab}`, 'from-archive')).toMatch(/address = .*lab is gone/s);
  });

  test('so does a git URL', async () => {
    const lines = lab.replace(`./${ARCHIVE}`, `git+file://${join(user.home, 'clone')}`);
    expect(await user.type(lines, 'from-git')).toMatch(/address = .*lab is gone/s);
  });

  test('the release script tests an archive with the URL of its repository, and only files for users', async () => {
    const release = `bash scripts/release.sh v${packageJson.version} https://example.com/a/b ../release ${SUPPORT_AS_OF}`;
    expect(await user.type(release, 'clone')).toMatch(/PASSED$/);
    expect(await user.type(`tar -xOf ${ARCHIVE} package/package.json`, 'release')).toContain(
      'git+https://example.com/a/b.git',
    );
    const { files } = JSON.parse(
      await user.type(`npm publish --dry-run --offline --json ./${ARCHIVE} 2> /dev/null`, 'release'),
    ).quorate;
    const top = new Set(files.map(({ path }: { path: string }) => path.split('/')[0]));
    expect([...top].sort().join(' ')).toBe(
      'CHANGELOG.md CONTRIBUTING.md LICENSE README.md SECURITY.md action.yml bin dist docs examples package.json',
    );
  });
});
