// An old installation redirects clients to its own port, where no agent makes them wait for the next leader.
import { expect, onTestFinished, test } from 'vitest';
import { Takeover } from '../../support/platforms/hosts/takeover.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const CLIENTS = 2;

test.runIf(HAS_RIG)(
  'a single server is taken over and handed back, and no write of a client like the Go client is lost',
  { timeout: 1_200_000 },
  async () => {
    const site = await Takeover.start({}, 1, 1);
    onTestFinished(() => site.stop());
    await site.init();

    for (const command of ['adopt prod --in-place --yes', 'adopt prod --leave']) {
      const working = site.succeeds(command);
      const clients = Array.from({ length: CLIENTS }, () => site.client(site.servers[0]).writing(working));
      const { writes, redirects } = await site.client(site.servers[0]).redirectsDuring(working);
      process.stdout.write(`${command}: ${writes} writes, redirects: ${redirects.join(', ')}\n`);
      expect.soft(writes, command).toBeGreaterThan(100);
      // Only the agent's port makes a client wait, so that it cannot be redirected again.
      expect
        .soft(
          redirects.filter((one) => one !== '8215: 204'),
          command,
        )
        .toEqual([]);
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
