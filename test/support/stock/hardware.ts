import { type LabAccess, MOUNT } from '../labs/lab-access.js';
import { until } from '../until.js';
import type { Rig } from './rig.js';

export const PIN = 'pin-canary-7391';
export const SOFT_HSM = { lib: '/usr/lib/softhsm/libsofthsm2.so', tokenLabel: 'the vault', keyId: '0a' };

/** On machines this script is a provisioning step, and so in the state, where a search for the PIN must not find it. */
const SPLIT_PIN = PIN.replace('-', "-''");

/** Shell text that gives SoftHSM a token with a new key pair. */
export const NEW_TOKEN = `softhsm2-util --init-token --free --label '${SOFT_HSM.tokenLabel}' --pin ${SPLIT_PIN} --so-pin 87654321
pkcs11-tool --module ${SOFT_HSM.lib} --token-label '${SOFT_HSM.tokenLabel}' --pin ${SPLIT_PIN} --keypairgen --key-type rsa:2048 --id ${SOFT_HSM.keyId}`;

const INSTALL = 'apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get -qq -y install --no-install-recommends';
const CHIP = '/var/lib/test-tpm';

/** The rig shares this computer's kernel, which may have no TPM driver: the device is a terminal in raw mode. */
const TPM_UNIT = `[Unit]
ConditionPathExists=${CHIP}
DefaultDependencies=no
Before=basic.target
After=local-fs.target
[Service]
ExecStart=socat PTY,link=/dev/tpmrm0,rawer 'EXEC:/usr/local/bin/test-tpm,fdin=3,fdout=3'
[Install]
WantedBy=basic.target`;

/**
 * Emulated hardware in a server of the rig: the script that installs it, the directory that stands for the inside of
 * the device, and the package that the product needs for it.
 */
export const HARDWARE = {
  tpm: {
    peers: { tpm: true },
    tools: 'tpm2-tools',
    inside: CHIP,
    install: `${INSTALL} swtpm socat
mkdir -p ${CHIP}
cat > /usr/local/bin/test-tpm <<'END'
#!/bin/sh
exec swtpm chardev --tpm2 --fd 3 --tpmstate dir=${CHIP} --flags not-need-init,startup-clear
END
chmod +x /usr/local/bin/test-tpm
cat > /etc/systemd/system/test-tpm.service <<'END'
${TPM_UNIT}
END
systemctl enable --now test-tpm`,
  },
  hsm: {
    peers: { hsm: SOFT_HSM },
    tools: 'opensc',
    inside: '/var/lib/softhsm/tokens',
    install: `${INSTALL} softhsm2 opensc\n${NEW_TOKEN}`,
  },
} as const;

/** Does what the owner of an existing server does: adds the device, and installs the tools. */
export async function equip(rig: Rig, name: string, kind: keyof typeof HARDWARE): Promise<void> {
  const { install, tools } = HARDWARE[kind];
  await rig.run(name, `set -e\n${install.replace(INSTALL, `${INSTALL} ${tools}`)}`);
}

export async function cutAllPower(rig: Rig, names: readonly string[]): Promise<number> {
  await Promise.all(names.map((name) => rig.cutPower(name)));
  const bootedAt = performance.now();
  await Promise.all(names.map((name) => rig.powerOn(name)));
  return bootedAt;
}

/** Cuts the power of these servers, and expects that a client of this address writes again. Prints how soon. */
export async function expectBackUnattended(rig: Rig, names: readonly string[], access: LabAccess, address: string) {
  await access.prepareMount(address);
  const bootedAt = await cutAllPower(rig, names);
  const write = async () => {
    access.cluster.logins.forget();
    // A request to a machine that is still booting may get no answer at all.
    const code = await access.health(address);
    return code === null ? { not: 'no answer' } : await (await access.admin(address)).kv2(MOUNT).put('back', { code });
  };
  await until('a client writes again', () => write().catch((error: unknown) => ({ not: error })));
  const seconds = (performance.now() - bootedAt) / 1_000;
  process.stdout.write(`clients were served ${seconds.toFixed(1)} s after the boot\n`);
}
