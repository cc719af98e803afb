// An old installation redirects clients to its own port, where no agent makes them wait for the next leader.
import { expect, onTestFinished, test } from 'vitest';
import { Takeover } from '../../support/platforms/hosts/takeover.js';
import { HAS_RIG } from '../../support/stock/rig.js';

/** Only new connections reach the node that has taken the port, and whose redirects lead back to itself. */
const CLIENTS = [true, true, false, false, false, false].map((keepAlive) => ({ keepAlive }));

test.runIf(HAS_RIG)(
  'a single server is taken over and handed back, and no write of a client like the Go client is lost',
  { timeout: 1_200_000 },
  async () => {
    const site = await Takeover.start({}, 1, 1);
    onTestFinished(() => site.stop());
    await site.init();

    for (const command of ['adopt prod --in-place --yes', 'adopt prod --leave']) {
      const working = site.succeeds(command);
      const clients = CLIENTS.map((options) => site.client(site.servers[0], options).writing(working));
      const seen = await Promise.all(clients);
      expect
        .soft(
          seen.flatMap(({ lost, refused }) => [...lost, ...refused]),
          command,
        )
        .toEqual([]);
    }
    expect(await site.units()).toEqual(['enabled running']);
  },
);
