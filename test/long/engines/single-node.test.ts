import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { NumberedWrites } from '../../support/labs/numbered-writes.js';
import { soakOnly } from '../../support/soak.js';

describe.each([...soakOnly('vault@1.21.4'), 'vault@2.0.1'])('a single node of %s', (vault) => {
  let lab: Lab;
  let access: LabAccess;

  beforeAll(async () => {
    lab = Lab.create({ label: 'single', variables: { QUORATE_LAB_NODES: '1' } });
    access = new LabAccess(lab);
    await lab.deploy({ QUORATE_LAB_ENGINE: vault });
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('does not step down, because no other node could lead', async () => {
    const refused = await lab.quorate(['node', 'step-down', lab.environment]);
    expect(refused).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-NO-SUCCESSOR') });
  });

  test('moves to OpenBao without having to follow it, and loses no acknowledged write', async ({ annotate }) => {
    const openbao = { QUORATE_LAB_ENGINE: 'openbao@2.7.2' };
    const before = await lab.status();
    const address = await access.balancer();
    await access.prepareMount(address);
    const writes = new NumberedWrites(access, address, 20);
    const { text } = await lab.deploy(openbao).finally(() => writes.stop());
    annotate(`the longest write gap was ${Math.round(writes.longestGap)} ms`);
    expect(text).toContain(`remove ${before.leader}: ${before.leader} could not follow the new engine`);
    expect(text).not.toContain('step down');
    expect(text).toContain('openbao 2.7.2 is active on the copy');
    expect(text, "Quorate's own mounts and policies pass the trial").not.toContain('not tried:');
    expect(text.match(/(?<=check whether clients rely on )\S+/g)).toEqual(['X-Vault-Namespace']);
    expect(await lab.status()).toMatchObject({ voters: 1, cluster_id: before.cluster_id, engine: { name: 'openbao' } });
    expect(writes.acknowledged.length).toBeGreaterThan(50);
    expect(await writes.lost()).toEqual([]);
    expect((await lab.deploy(openbao)).text).toContain('nothing to do');
  });
});
