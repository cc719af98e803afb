import { join } from 'node:path';
import { AgentClient } from '../channel/index.js';
import { type Signer, WorkingStore } from '../custody/index.js';
import { LocalDriver, type MachineDriver } from '../drivers/index.js';
import { ignoreDotQuorate } from '../lib/index.js';
import type { Discovery } from '../monitoring/index.js';
import { PLATFORMS, type PlatformClient, readPlatform, type SetUp, type Site, writeSite } from '../platforms/index.js';
import { SnapshotDir } from '../snapshots/index.js';
import type { EnvironmentStore } from '../state/index.js';
import { signerOf, storeOf } from './open-store.js';
import { operatorKey } from './operator-key.js';
import { type EnvironmentPaths, environmentPaths } from './paths.js';

/** An open environment: everything that commands and Terraform resources work with. */
export interface Environment {
  readonly name: string;
  readonly paths: EnvironmentPaths;
  readonly store: EnvironmentStore;
  readonly working: WorkingStore;
  readonly signer: Signer;
  /** Creates machines on this host. For everything else about machines use the {@link platformClient}. */
  readonly driver: MachineDriver;
  /** Where the machines are. */
  platformClient(): Promise<PlatformClient>;
  /** How Prometheus finds the machines by itself; null when it needs a list of them. */
  discovery(): Promise<Discovery | null>;
  /** What its platform gives the service, backups and recovery kits. */
  setUp(): Promise<SetUp>;
  /** The client that the environment would have at this site. */
  clientAt(site: Site): Promise<PlatformClient>;
  /** Records where the machines are; null for the local host. */
  moveSite<P extends Site>(site: P | null): Promise<void>;
  readonly snapshots: SnapshotDir;
  /**
   * @param slowness how many times as long as usual its requests may take. @default 1
   * @throws QuorateError `QRT-NO-MACHINE` when there is no such machine.
   */
  agent(machineId: string, slowness?: number): Promise<AgentClient>;
  /** Public SSH key, in OpenSSH format, of deploys: this environment's machines accept it. */
  operatorKey(): Promise<string>;
}

/** Opens an environment of the project in this directory. Does not create or read the store yet. */
export function openEnvironment(projectDir: string, name: string, platforms = PLATFORMS): Environment {
  const paths = environmentPaths(projectDir, name);
  // Earlier releases left that to the project's .gitignore.
  ignoreDotQuorate(paths.root);
  const store = storeOf(projectDir, name, paths);
  const working = new WorkingStore(store);
  const driver = new LocalDriver(paths.root, () => operatorKey(working));
  const sshKey = async () => (await operatorKey(working)).privateKey;
  const platform = () => readPlatform(store, platforms);
  const owner = { name, store, paths, driver, sshKey };
  let opened: Promise<PlatformClient> | undefined;
  const platformClient = () => {
    opened ??= platform().then((found) => found.platform.client(owner, found.site));
    opened.catch(() => {
      opened = undefined;
    });
    return opened;
  };
  return {
    name,
    paths,
    store,
    working,
    signer: signerOf(projectDir, name, working),
    driver,
    platformClient,
    discovery: () => platform().then((found) => found.platform.discovery(name, found.site)),
    setUp: () => platform().then((found) => found.platform.setUp(found.site)),
    clientAt: async (site) => {
      const found = platforms.find(({ type }) => type === site.type);
      if (!found) throw new Error(`there is no platform ${site.type}`);
      return await found.client(owner, found.siteSchema.parse(site));
    },
    moveSite: async (site) => {
      await writeSite(store, site);
      opened = undefined;
    },
    snapshots: new SnapshotDir(join(paths.home, 'snapshots')),
    agent: async (machineId, slowness) => new AgentClient(await (await platformClient()).channel(machineId), slowness),
    operatorKey: async () => (await operatorKey(working)).publicKey,
  };
}
