import { dirname } from 'node:path';
import { local } from '../../../../src/platforms/local/platform.js';
import { checkout } from '../../../support/drivers/checkout.js';
import { platformContract } from '../../../support/platforms/contract.js';

platformContract('of this host', async () => {
  const { root, driver, spec } = await checkout();
  return {
    platform: local,
    project: dirname(root),
    site: undefined,
    create: async (_, slot) => {
      const { id } = await driver.create(await spec(slot));
      // Here `quorate_machine` does that.
      await driver.claim(id);
      return id;
    },
    stop: (id) => driver.cutPower(id),
    lose: (id) => driver.destroy(id),
  };
});
