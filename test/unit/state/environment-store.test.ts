import { DiskStore } from '../../../src/state/index.js';
import { FaultyStore } from '../../support/state/faulty-store.js';
import { MemoryStore } from '../../support/state/memory-store.js';
import { storeContract } from '../../support/state/store-contract.js';
import { temporaryFolder } from '../../support/state/temporary-folder.js';

storeContract('a disk', async () => new DiskStore(await temporaryFolder()));
storeContract(
  'a disk whose folder does not exist yet',
  async () => new DiskStore(`${await temporaryFolder()}/not/yet`),
);
storeContract('memory', async () => new MemoryStore());
storeContract('a network that behaves', async () => new FaultyStore(new MemoryStore()));
