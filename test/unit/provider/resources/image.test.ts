import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { image } from '../../../../src/provider/resources/image.js';
import { quorateImage } from '../../../../src/schema/resources/index.js';
import { assetsWith } from '../../../support/image/assets.js';
import { temporaryDir } from '../../../support/lib/helpers.js';
import { called } from '../../../support/provider/resources/harness.js';

const DIGEST = `sha256:${'0'.repeat(64)}`;
const CONFIG = {
  digest: DIGEST,
  engine: { name: 'vault', version: '1.21.1', policy: 'lab', file: null, sha256: null },
  provision: [],
  signers: [],
  environment: 'lab',
};

/** A project in which the environment `lab` has a machine of this kind. */
async function projectWith(driver: 'process' | 'nspawn') {
  const project = await temporaryDir();
  const home = path.join(project, '.quorate/lab/machines/a-aaaaaaaa');
  mkdirSync(home, { recursive: true });
  const record = {
    id: 'a-aaaaaaaa',
    driver,
    environment: 'lab',
    role: 'member',
    slot: 'a',
    zone: 'zone-1',
    image: DIGEST,
    address: '198.18.1.10',
    socket: '/agent.sock',
    home,
    created_at: '2026-01-01T00:00:00.000Z',
    created_by: { pid: 1, startTime: 1, bootId: 'another boot' },
    claimed: true,
  };
  writeFileSync(path.join(home, 'machine.json'), JSON.stringify(record));
  return called(quorateImage, image, project);
}

/** Only the diagnostics about the kind: others may say that real machines cannot run on this computer at all. */
const kindsRefusedBy = ({ diagnostics = [] }: { diagnostics?: readonly { summary: string }[] }) =>
  diagnostics.filter(({ summary }) => summary.includes('QRT-MACHINE-KIND'));

test('a state of an earlier release with the plugin of a seal is read as the same stack writes it today', async () => {
  const plugin = { name: 'awskms', file: 'plugins/kms', sha256: 'a'.repeat(64) };
  const stored = await called(quorateImage, image, await temporaryDir()).upgrade({ ...CONFIG, plugins: [plugin] });
  expect(stored).toMatchObject({ plugins: [{ ...plugin, type: null, version: null, command: null }] });
});

test("without a digest, as in HCL, an unknown release is planned once the project's lock has it", async () => {
  const project = assetsWith({});
  const release = { name: 'vault', version: '90.0.1' };
  const config = { ...CONFIG, digest: null, form: 'process', engine: { ...CONFIG.engine, ...release } };
  const plan = () => called(quorateImage, image, project).plan(null, config);
  expect(JSON.stringify((await plan()).diagnostics)).toContain('npx quorate engine add vault@90.0.1');
  const artefacts = [{ source: 'vendor', file: 'vault.zip', sha256: 'a'.repeat(64) }];
  const engines = [{ ...release, platform: 'linux_amd64', artefacts }];
  writeFileSync(path.join(project, 'quorate.lock.json'), JSON.stringify({ schema: 1, engines }));
  expect((await plan()).planned).toMatchObject({ digest: expect.stringMatching(/^sha256:(?!f{64})/) });
});

const KINDS = [
  { driver: 'nspawn', form: 'machine', other: 'process', fix: 'export QUORATE_LAB_MACHINES=nspawn' },
  { driver: 'process', form: 'process', other: 'machine', fix: 'export QUORATE_LAB_MACHINES=process' },
] as const;

test.each(KINDS)('an environment with $driver machines accepts an image for the same kind', async (kind) => {
  const resource = await projectWith(kind.driver);
  expect(kindsRefusedBy(await resource.plan(null, { ...CONFIG, form: kind.form }))).toEqual([]);
});

test.each(KINDS)('with $driver machines, the plan of an image of the form $other has a warning', async (kind) => {
  const resource = await projectWith(kind.driver);
  const reported = kindsRefusedBy(await resource.plan(null, { ...CONFIG, form: kind.other }));
  expect(reported).toMatchObject([{ severity: 'WARNING', detail: expect.stringContaining(kind.fix) }]);
});

test.each(KINDS)('with $driver machines, an image of the form $other is refused before it is baked', async (kind) => {
  const resource = await projectWith(kind.driver);
  const { state, diagnostics } = await resource.apply(null, { ...CONFIG, form: kind.other, id: DIGEST, ami: null });
  expect(kindsRefusedBy({ diagnostics })).toMatchObject([
    { severity: 'ERROR', summary: expect.stringContaining('lab has '), detail: expect.stringContaining(kind.fix) },
  ]);
  expect(state).toBeNull();
});

test('an environment without machines accepts images of both kinds', async () => {
  const resource = called(quorateImage, image, await temporaryDir());
  for (const form of ['process', 'machine']) {
    expect(kindsRefusedBy(await resource.plan(null, { ...CONFIG, form }))).toEqual([]);
  }
});
