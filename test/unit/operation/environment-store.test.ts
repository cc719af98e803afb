import { DiskStore } from '../../../src/operation/index.js';
import { FaultyStore } from '../../support/operation/faulty-store.js';
import { MemoryStore } from '../../support/operation/memory-store.js';
import { storeContract } from '../../support/operation/store-contract.js';
import { temporaryFolder } from '../../support/operation/temporary-folder.js';

storeContract('a disk', async () => new DiskStore(await temporaryFolder()));
storeContract(
  'a disk whose folder does not exist yet',
  async () => new DiskStore(`${await temporaryFolder()}/not/yet`),
);
storeContract('memory', async () => new MemoryStore());
storeContract('a network that behaves', async () => new FaultyStore(new MemoryStore()));
