import { describe, expect, test } from 'vitest';
import { type Environment, openEnvironment } from '../../../src/environment/index.js';
import { type DeclaredBackups, isRemote, keyServiceOf, PLATFORMS, type Site } from '../../../src/platforms/index.js';
import type { Platform } from '../../../src/platforms/platform.js';
import { assertUsable } from '../../../src/sandbox/cluster-seal.js';
import { machineId, type SealConfiguration } from '../../../src/schema/index.js';

/** A platform in a new project, with what Terraform and accidents do to its machines. It ends with the test. */
export interface Trial {
  readonly platform: Platform;
  readonly project: string;
  /** Undefined for this computer. */
  readonly site: Site | undefined;
  /** Whether a `quorate_stock_machine` stands for each of its machines. @default false */
  readonly isStock?: boolean;
  /** The site at which it offers most of the set-up. @default `site` */
  readonly setUpSite?: Site;
  /** Required if the platform has a place for backups. */
  readonly backups?: DeclaredBackups;
  /** Creates a machine as far as a deploy does before it enrols it, and returns the id of its node. */
  create(environment: Environment, slot: string): Promise<string>;
  /** Switches a machine off without telling Quorate. */
  stop(id: string): Promise<void>;
  /** Deletes a machine without telling Quorate. */
  lose(id: string): Promise<void>;
}

/** A seal without credentials for each key service. */
const SEALS: readonly SealConfiguration[] = [
  { type: 'awskms', region: 'eu-west-1', kms_key_id: 'key' },
  { type: 'azurekeyvault', tenant_id: 'tenant', vault_name: 'vault', key_name: 'key', client_id: 'client' },
  { type: 'gcpckms', project: 'project', region: 'europe-west1', key_ring: 'ring', crypto_key: 'key' },
];

/** The tests that every platform has to pass. */
export function platformContract(name: string, begin: () => Promise<Trial>): void {
  async function withMachine() {
    const trial = await begin();
    const open = (environment = 'lab') => openEnvironment(trial.project, environment, [trial.platform]);
    const environment = open();
    if (trial.site) await environment.moveSite(trial.site);
    const id = await trial.create(environment, 'a');
    // Another process would open it like this, with nothing but the store.
    const client = await open().platformClient();
    const ids = async () => (await client.machines()).map((machine) => machine.id);
    return { ...trial, open, environment, id, client, ids };
  }

  async function withSetUp() {
    const trial = await begin();
    const environment = openEnvironment(trial.project, 'lab', [trial.platform]);
    const warnings: string[] = [];
    const warn = (summary: string) => void warnings.push(summary);
    const context = { environment, signal: new AbortController().signal, progress: () => undefined, warn };
    const setUp = await trial.platform.setUp(trial.setUpSite ?? trial.site ?? { type: trial.platform.type });
    return { ...trial, context, setUp, warnings };
  }

  describe(`the platform ${name}`, () => {
    test('lists a machine with its slot, zone, image and address, in its own environment only', async () => {
      const { client, id, open, site, environment } = await withMachine();
      expect(machineId.parse(id)).toMatch(/^a-/);
      const [zone, image, address] = [/./, /^sha256:/, /^[\d.]+$/].map((text) => expect.stringMatching(text));
      const machine = { id, role: 'member', slot: 'a', zone, image, address };
      expect(await client.machines()).toMatchObject([machine]);
      expect(await client.machine(id)).toMatchObject(machine);
      await expect.poll(() => client.state(id)).toBe('running');
      expect(await isRemote(environment)).toBe(site !== undefined);
      const other = open('other');
      if (site) await other.moveSite(site);
      expect(await (await other.platformClient()).machines()).toEqual([]);
    });

    test('has no record of a machine that never existed, and no channel to it', async () => {
      const { client } = await withMachine();
      expect(await client.machine('b-00000000')).toBeNull();
      expect(['gone', 'unknown']).toContain(await client.state('b-00000000'));
      await expect(client.channel('b-00000000')).rejects.toMatchObject({ code: 'QRT-NO-MACHINE' });
    });

    test('tells a stopped machine, which still has its data, from a deleted one (law 9)', async () => {
      const { client, id, ids, stop, lose } = await withMachine();
      await stop(id);
      await expect.poll(() => client.state(id)).toBe('stopped');
      expect(await ids()).toEqual([id]);
      await lose(id);
      await expect.poll(() => client.state(id)).toBe('gone');
    });

    test('keeps a machine running that the state has lost, and records that for other processes', async () => {
      const { client, id, open } = await withMachine();
      await client.claim(id);
      expect(await (await open().platformClient()).machine(id)).toMatchObject({ claimed: true });
      await client.disown(id);
      expect(await (await open().platformClient()).machine(id)).toMatchObject({ claimed: false });
      await expect.poll(() => client.state(id)).toBe('running');
    });

    test('has two generations of a slot side by side, and sweeps only the one that is named', async () => {
      const { client, id, ids, create, environment } = await withMachine();
      await client.claim(id);
      const next = await create(environment, 'a');
      await expect.poll(async () => new Set((await client.machines()).map(({ address }) => address)).size).toBe(2);
      await client.sweep(id);
      // Terraform releases it afterwards.
      await client.release(id);
      expect(await ids()).toEqual([next]);
      await expect.poll(() => client.state(next)).toBe('running');
    });

    test('lets the sandbox use its key service with the login of the operator, or has it refused', async () => {
      const { keyService } = (await begin()).platform;
      if (keyService === null) return;
      const seal = SEALS.find(({ type }) => type === keyService.seal) ?? expect.unreachable('add its seal to SEALS');
      expect(keyServiceOf(seal)).toBe(keyService);
      if (keyService.operatorIdentity === null)
        return expect(() => assertUsable(seal)).toThrow(expect.objectContaining({ code: 'QRT-FENCE' }));
      assertUsable(seal);
      expect((await keyService.operatorIdentity(seal)).variables).not.toEqual({});
    });

    test('installs and removes its place for backups repeatedly, and reports whether it is there', async () => {
      const { setUp, context, backups, warnings } = await withSetUp();
      expect(backups !== undefined).toBe(setUp.backupPlace !== null);
      if (!setUp.backupPlace || !backups) return;
      const place = setUp.backupPlace(context, backups);
      expect(await place.isInstalled()).toBe(false);
      for (const prior of [null, backups]) {
        await place.install(prior);
        expect(await place.isInstalled()).toBe(true);
      }
      await place.remove();
      await place.remove();
      expect([await place.isInstalled(), warnings]).toEqual([false, []]);
    });

    test("keeps store and state of an environment apart, and from those of another, on the service's machine", async () => {
      const { setUp, context, project, platform } = await withSetUp();
      if (!setUp.serviceMachine) return;
      const host = { address: 'operations.invalid', user: null, port: null, host_key: 'key', identity_file: null };
      const placement = { host, servers: [], source_address: null };
      const machine = setUp.serviceMachine(context, placement);
      const environment = openEnvironment(project, 'other', [platform]);
      const other = setUp.serviceMachine({ ...context, environment }, placement);
      const { store, state } = machine.locations;
      expect(store).not.toEqual(state);
      const kept = [store, state, other.locations.store, undefined].map((location) => machine.keeps(location));
      expect(kept).toEqual([true, true, false, false]);
    });

    test('names its machines to reviews and its nodes to Prometheus, and shares no name with another platform', async () => {
      const { platform, isStock, site = { type: platform.type } } = await begin();
      const { provider, created, alike } = platform.resources;
      expect(Object.values(isStock ? alike : created)).toContain('machine');
      for (const type of Object.keys({ ...created, ...alike })) expect(type).toMatch(new RegExp(`^${provider}_`));
      const labels = platform.discovery('lab', site)?.labels.map((rule) => rule['target_label']);
      if (labels) expect(labels).toEqual(expect.arrayContaining(['node', 'slot', 'zone']));
      for (const other of PLATFORMS.filter((one) => one !== platform)) {
        expect(other.siteSchema.safeParse(site).success).toBe(false);
        expect(other.imageForms.filter((form) => platform.imageForms.includes(form))).toEqual([]);
      }
    });
  });
}
