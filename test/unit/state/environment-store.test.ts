import { DiskStore } from '../../../src/state/index.js';
import { FaultyStore } from '../../support/state/faulty-store.js';
import { MemoryStore } from '../../support/state/memory-store.js';
import { storeContract } from '../../support/state/store-contract.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

storeContract('a disk', async () => new DiskStore(await temporaryDir()));
storeContract('a disk whose folder does not exist yet', async () => new DiskStore(`${await temporaryDir()}/not/yet`));
storeContract('memory', async () => new MemoryStore());
storeContract('a network that behaves', async () => new FaultyStore(new MemoryStore()));
