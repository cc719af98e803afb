import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openEnvironment, operatorKey } from '../../../../../src/environment/index.js';
import { bakeImage, imageInputsOf } from '../../../../../src/operations/deploy/bake-image.js';
import { issue, takeOn } from '../../../../../src/platforms/machines/lifecycle.js';
import { imageDigestOf, type ProvisioningStep, USUAL_ARCHITECTURE } from '../../../../../src/schema/index.js';
import { HAS_RIG, type Rig, startRig } from '../../../../support/stock/rig.js';
import { until } from '../../../../support/until.js';

/** systemd's default start limit is reached after about 7 s. */
const DHCP_LATE_SECONDS = Number(process.env['QUORATE_DHCP_SECONDS'] ?? 15);
const timeout = 900_000;

/** What Google's guest agent puts at the top of `sshd_config` in a project with OS Login. */
const OS_LOGIN = `sed -i -e '1i TrustedUserCAKeys /etc/ssh/oslogin_trustedca.pub' -e '1i AuthorizedKeysCommand /usr/bin/google_authorized_keys' -e '1i AuthorizedKeysCommandUser root' /etc/ssh/sshd_config`;

describe.runIf(HAS_RIG)('a stock server', { timeout }, () => {
  const signal = new AbortController().signal;
  let rig: Rig;
  let environment: ReturnType<typeof openEnvironment>;
  let image: string;

  beforeAll(async () => {
    rig = await startRig({ kind: 'nspawn' });
    const projectDir = join(rig.dir, 'project');
    environment = openEnvironment(projectDir, 'lab');
    await environment.moveSite({ type: 'machines' });
    const none = { architecture: null, base: null, base_image_id: null, packages: null, plugins: null };
    const engine = { name: 'openbao', version: '2.7.2', policy: 'lab', file: null, sha256: null } as const;
    const contents = { ...none, form: 'stock' as const, engine, provision: [] };
    const assets = join(import.meta.dirname, '../../../../../dist/assets');
    image = imageDigestOf(await imageInputsOf(contents, assets, projectDir));
    const declared = { ...contents, digest: image, environment: null, signers: [] };
    await bakeImage(declared as never, { projectDir, assets, signal, progress: () => undefined });
  }, timeout);
  afterAll(() => rig.stop(), timeout);

  async function booted(slot: string) {
    const about = { environment: 'lab', slot, zone: 'one', image };
    const { id, name, user_data: userData } = await issue(environment, { ...about, settings: '', resources: null });
    const { address } = await rig.create({ name, userData });
    await rig.booted(name);
    const all = ['10.0.0.0/8', rig.network, `${rig.operator}/32`];
    const identity = JSON.stringify({ access: { operators: all, members: all, balancers: all } });
    const setUp = async (provision: ProvisioningStep[] = []) => {
      const machine = {
        ...about,
        generation: id,
        server_id: name,
        address,
        identity,
        architecture: null,
        packages: [],
      };
      const { privateKey: sshKey } = await operatorKey(environment.working);
      const ctx = { sshKey, architecture: USUAL_ARCHITECTURE, signal, progress: () => undefined };
      await takeOn(environment, { ...machine, provision }, ctx);
    };
    return { id, name, setUp };
  }

  it('admits operators despite OS Login, and again after a reboot with late DHCP and failing units', async () => {
    const { id, name, setUp } = await booted('a');
    await rig.run(name, OS_LOGIN);
    await setUp();
    const client = await environment.platformClient();
    await client.meet(id, signal);

    // Each of them fails more often than systemd's default limit allows.
    const failing = (unit: string) => `mkdir -p /etc/systemd/system/${unit}.service.d
printf '[Service]\\nRestartSec=100ms\\nExecStartPre=/bin/sh -c "echo >> /run/${unit}.tries; grep -c ^ /run/${unit}.tries | grep -q .."\\n' > /etc/systemd/system/${unit}.service.d/zz.conf`;
    await rig.run(name, `${failing('quorate-prepare')}\n${failing('ssh')}\nsync`);
    const nft = (rules: string) => execa('ip', ['netns', 'exec', rig.namespace, 'nft', rules]);
    await rig.cutPower(name);
    await nft('table ip late { chain dhcp { type filter hook input priority 0; udp dport 67 drop; }; }');
    await rig.powerOn(name);
    const tried = () => rig.run(name, 'test -e /run/ssh.tries').catch((error: unknown) => ({ not: error }));
    await until(`${name} starts its units`, tried, 300_000);
    await sleep(DHCP_LATE_SECONDS * 1_000);
    expect(await rig.run(name, 'ip -4 -oneline address show eth0')).toBe('');
    await nft('delete table ip late');
    await (await openEnvironment(join(rig.dir, 'project'), 'lab').platformClient()).meet(id, signal);
    expect(await rig.run(name, "systemctl list-units --failed --no-legend 'quorate-*' 'ssh*'")).toBe('');
    await rig.destroy(name);
  });

  it('keeps the login of its set-up when operators would be locked out', async () => {
    const { name, setUp } = await booted('b');
    const script = "printf 'Match User quorate-*\\nAllowStreamLocalForwarding no\\n' >> /etc/ssh/sshd_config";
    await expect(setUp([{ name: 'harden', script }])).rejects.toMatchObject({
      code: 'QRT-SERVER-UNFIT',
      message: expect.stringMatching(/overrides these settings of Quorate: allowstreamlocalforwarding local$/),
    });
    expect(await rig.run(name, 'id --user --name quorate-set-up')).toBe('quorate-set-up');
  });
});
