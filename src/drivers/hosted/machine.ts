import { createReadStream } from 'node:fs';
import { dirname } from 'node:path';
import { quotedWord } from '../../lib/index.js';
import { type IdentityDocument, MACHINE_HOME, MACHINE_IDENTITY } from '../../schema/index.js';
import { HostedNode, LOCK } from './node.js';
import type { HostShell } from './shell.js';
import { bootScriptOf, HOSTED, type HostedName, pathsOf, unitOf } from './unit.js';

const HOST_KEY = 'upper/etc/ssh/ssh_host_ed25519_key';

/** A node in a systemd-nspawn container of its host, with an address of its own. */
export class HostedMachine extends HostedNode {
  readonly #paths: ReturnType<typeof pathsOf>;

  constructor(shell: HostShell, name: HostedName) {
    const paths = pathsOf(name);
    const engineLog = `${paths.home}/upper${MACHINE_HOME}/logs/engine.log`;
    super(shell, name, { ...paths, watched: paths.unit, engineLog });
    this.#paths = paths;
  }

  /** Makes its directory, with its identity and its SSH host key. Returns the public half; the other stays on the host. */
  async prepare(identity: IdentityDocument, gateway: string | null): Promise<string> {
    const { home } = this.#paths;
    const script = `${LOCK}
mkdir -p -m 0700 ${HOSTED}
mkdir -p ${home} && cd ${home}
mkdir -p image work root ${dirname(HOST_KEY)} upper${dirname(MACHINE_IDENTITY)}
printf %s ${quotedWord(JSON.stringify(identity))} > upper${MACHINE_IDENTITY}
printf %s ${quotedWord(bootScriptOf(this.name, identity.address, gateway))} > boot
[ -e ${HOST_KEY} ] || ssh-keygen -q -t ed25519 -N '' -C '' -f ${HOST_KEY}
cat ${HOST_KEY}.pub`;
    return (await this.shell.run(`make the directory of ${this.name.id}`, script)).trim();
  }

  /** Gives it its root file system: that of another machine of the host if it is the same, else this file. */
  async receive(file: string, sha256: string): Promise<void> {
    const { home } = this.#paths;
    const shared = `${LOCK}
for sum in ${HOSTED}/*/root.sha256; do
  if grep -qs ${sha256} "$sum" && (cd "\${sum%/*}" && sha256sum --check --status root.sha256); then
    ln -f "\${sum%/*}/root.squashfs" "$sum" ${home}/ && echo shared && break
  fi
done`;
    if ((await this.shell.run('look for the image', shared)).includes('shared')) return;
    const sent = `cd ${home}
cat > root.squashfs
echo '${sha256}  root.squashfs' > root.sha256
sha256sum --check --quiet root.sha256 >&2
chmod 0444 root.squashfs`;
    await this.shell.run('store the image', sent, createReadStream(file, { highWaterMark: 1 << 18 }));
  }

  async start(): Promise<void> {
    const { home, unit, unitFile } = this.#paths;
    const script = `${LOCK}
test -e ${home}/root.sha256 || { echo 'its image is missing' >&2; exit 1; }
printf %s ${quotedWord(unitOf(this.name))} > ${unitFile}
${this.exemptFromNeedrestart()}
systemctl --quiet enable ${unit}
# A power cut must not find half a machine.
sync -f ${home} ${unitFile}
systemctl start ${unit}`;
    await this.shell.run(`start ${this.name.id}`, script);
  }
}
