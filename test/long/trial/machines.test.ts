import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OwnMachines } from '../../support/labs/own-machines.js';
import { WITHOUT_SANDBOX } from '../../support/sandbox/without-sandbox.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_800_000;
const OPENBAO = { ENGINE: 'openbao@2.7.2' };
/** Lists the trial's processes and files. */
const LEFT =
  "pgrep -f 'agent/tria[l].cjs|cop[y].hcl'; find /var/lib/quorate-trial /run/quorate/trial 2>/dev/null; true";

describe.runIf(HAS_RIG)(
  'a migration to OpenBao on whole machines, by an operator without a sandbox',
  { timeout },
  () => {
    let own: OwnMachines;

    beforeAll(async () => {
      own = await OwnMachines.start({ kind: 'nspawn', variables: { ENGINE: 'vault@1.21.4', NODES: '1' } });
      own.lab.wrapper = WITHOUT_SANDBOX;
      await own.deploy();
    }, timeout);
    afterAll(() => own?.end(OPENBAO), timeout);

    test('sends the current engine to the new machine, tries both there, and wipes it', async () => {
      await own.access.prepareMount(own.entry);
      const onAll = async () => await Promise.all((await own.rig.list()).map(({ name }) => own.rig.run(name, LEFT)));
      const [text] = await Promise.all([
        own.deploy(OPENBAO),
        expect.poll(onAll, { timeout, interval: 500 }).toContainEqual(expect.stringMatching(/^\d+\n.*vault\.db/s)),
      ]);
      const [node] = (await own.healthy()).nodes;
      expect(node?.version).toBe('2.7.2');
      expect(text).toContain(`the trial runs on ${node?.id}, because it cannot run here`);
      expect(text).toContain(`copy vault 1.21.4 to ${node?.id}`);
      expect(text).toContain('openbao 2.7.2 is active on the copy');
      expect(await own.rig.run(own.nameOf(node?.id), LEFT)).toBe('');
    });
  },
);
