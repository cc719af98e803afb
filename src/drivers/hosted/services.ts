import { basename, dirname } from 'node:path';
import { Readable } from 'node:stream';
import { endOfOutput, quotedWord } from '../../lib/index.js';
import {
  type AdmittedNetworks,
  hostPortOf,
  type IdentityDocument,
  identityDocument,
  listenerOf,
  QuorateError,
  reasonOf,
  SERVICES_HOME,
  servicesLayout,
  TUNNEL_PROGRAM,
} from '../../schema/index.js';
import type { HostProblem } from './host-problem.js';
import { HostedNode, LOCK } from './node.js';
import { assertNoProblems, filterCheck, filterProblems } from './requirements.js';
import type { HostShell } from './shell.js';
import type { HostedName } from './unit.js';
import { chooseUsers, findUsers, makeHome, nameUsers, restoreOwners } from './users.js';

const UNITS = '/etc/systemd/system';

/** A text file on the server. */
interface TextFile {
  readonly path: string;
  readonly content: string;
}

/**
 * Leaves `nft` in the directory of that name: the server's own, that of a neighbouring node, or the distribution's
 * packages, which are unpacked there and not installed. apt verifies them, and writes nowhere else.
 */
const NFT = `mkdir -p nft && cd nft
own=$(command -v nft || true)
neighbour=$(ls -d ${SERVICES_HOME}/*/nft/files 2>/dev/null | head -n 1)
if [ -n "$own" ]; then ln -sf "$own" nft; exit 0; fi
if [ -d files ]; then :
elif [ -n "$neighbour" ]; then cp -al "$neighbour" files
else
  mkdir -p apt/lists/partial apt/archives/partial
  set -- -qq -o Debug::NoLocking=1 -o Dir::Cache="$PWD/apt" -o Dir::Log="$PWD/apt"
  get() { apt-get "$@" --yes --download-only --no-install-recommends install nftables >&2 </dev/null; }
  get "$@" 2>/dev/null || {
    set -- "$@" -o Dir::State::Lists="$PWD/apt/lists" -o Acquire::Languages=none
    apt-get "$@" update >&2 </dev/null && get "$@"
  }
  for package in apt/archives/*.deb; do dpkg-deb --extract "$package" unpacked; done
  rm -r apt
  mv unpacked files
fi
libraries=$(uname -m)-linux-gnu
printf '#!/bin/sh\\nLD_LIBRARY_PATH=%s exec %s "$@"\\n' "$PWD/files/usr/lib/$libraries:$PWD/files/lib/$libraries" "$PWD/files/usr/sbin/nft" > nft
chmod 0755 nft`;

const NFT_FIX = "Install the package nftables on it, or let it reach its distribution's mirror.";
const MIRROR_SECONDS = 120;

/** Whether a deploy could give a node a usable `nft`. Only a download shows that; it goes to a temporary directory. */
export async function missingNft(shell: HostShell): Promise<readonly HostProblem[]> {
  const script = `if command -v nft > /dev/null || ls -d ${SERVICES_HOME}/*/nft/files > /dev/null 2>&1; then exit 0; fi
scratch=$(mktemp -d /var/tmp/quorate-nft.XXXXXX)
trap 'rm -rf "$scratch"' EXIT
trap exit HUP PIPE TERM
# apt downloads as another user.
chmod 0755 "$scratch"
cd "$scratch"
if timeout ${MIRROR_SECONDS} sh -euc ${quotedWord(NFT)} > log 2>&1; then ${filterCheck('nft/nft')}
else grep -Em 1 '^(E:|W: Failed)' log || echo 'apt did not finish'; fi`;
  const output = await shell.run('check its package mirror', script);
  const unsupported = filterProblems(output);
  if (unsupported.length > 0) return unsupported;
  const reason = endOfOutput(output);
  return reason === '' ? [] : [{ problem: `nft is not installed, and cannot be downloaded: ${reason}`, fix: NFT_FIX }];
}

/** A node that runs as services of its host, on the host's own address and a block of ports. */
export class ServicesNode extends HostedNode {
  readonly #layout: ReturnType<typeof servicesLayout>;
  readonly #unit: string;

  constructor(shell: HostShell, name: HostedName) {
    const layout = servicesLayout(`${name.environment}-${name.id}`);
    const unit = `quorate-${name.environment}-${name.id}`;
    const engineLog = `${layout.home}/logs/engine.log`;
    super(shell, name, { home: layout.root, name: unit, watched: `${unit}-agent.service`, engineLog });
    [this.#layout, this.#unit] = [layout, unit];
  }

  /** Creates its directories, for two user IDs that nothing else on the host has. Returns those. */
  async prepare(identity: IdentityDocument): Promise<{ readonly agent: number; readonly engine: number }> {
    const { root, home } = this.#layout;
    const script = `${LOCK}
mkdir -p ${root} && cd ${root}
${chooseUsers(this.#unit, home)}
${nameUsers(this.#unit)}
${makeHome(home)}
printf %s ${quotedWord(JSON.stringify(identity))} > ${this.#layout.identity}
echo $agent`;
    const agent = Number((await this.shell.run(`create the directory of ${this.name.id}`, script)).trim());
    return { agent, engine: agent + 1 };
  }

  /** Gives its users their files and their accounts back. */
  async reclaimFiles(): Promise<void> {
    const script = `${LOCK}
${findUsers(this.#unit)}
[ -n "$agent" ] || exit 0
${nameUsers(this.#unit)}
${restoreOwners(this.#layout.home)}`;
    await this.shell.run(`restore the owners of the files of ${this.name.id}`, script);
  }

  /** Gives it `nft`. @throws QuorateError `QRT-HOST-UNFIT` when the host has none and cannot download a usable one */
  async provideNft(): Promise<void> {
    const script = `cd ${this.#layout.root}\n(${NFT})\n${filterCheck(`${this.#layout.root}/nft/nft`)}`;
    const output = await this.shell.run('download nftables', script).catch((cause: unknown) => {
      if (!(cause instanceof QuorateError && cause.code === 'QRT-HOST-COMMAND')) throw cause;
      throw new QuorateError('QRT-HOST-UNFIT', reasonOf(cause), `${NFT_FIX} Then deploy again.`, { cause });
    });
    assertNoProblems(this.shell, filterProblems(output));
  }

  /** Writes its units and scripts, and keeps a copy of the units with its data. */
  async install(files: readonly TextFile[]): Promise<void> {
    const copies = files
      .filter(({ path }) => dirname(path) === UNITS)
      .map(({ path, content }) => ({ path: `${this.#layout.root}/units/${basename(path)}`, content }));
    const lines = [...files, ...copies].map(
      ({ path, content }) => `mkdir -p ${dirname(path)}\nprintf %s ${quotedWord(content)} > ${path}`,
    );
    await this.shell.run(`store the units of ${this.name.id}`, 'sh -eu', Readable.from([`${lines.join('\n')}\n`]));
  }

  /** Lets these IP addresses, and no others beside the stack's `members`, connect as members. */
  async admit(servers: readonly string[]): Promise<void> {
    const { root } = this.#layout;
    // Terraform may be destroying this node at the same time.
    const script = `${LOCK}
[ -d ${root} ] || exit 0
echo ${quotedWord(servers.join(', '))} > ${root}/members.new
sync ${root}/members.new
mv ${root}/members.new ${root}/members
if systemctl --quiet is-active ${this.#unit}-filter.service; then sh ${root}/filter; fi`;
    await this.shell.run(`update the packet filter of ${this.name.id}`, script);
  }

  /** Gives its packet filter and its identity other networks. Nothing restarts. @param listed as the filter's script has them */
  async admitNetworks(networks: AdmittedNetworks, listed: Readonly<Record<string, string>>): Promise<void> {
    const { root, identity: file } = this.#layout;
    const identity = identityDocument.parse(JSON.parse(await this.shell.run(`read ${this.name.id}`, `cat ${file}`)));
    const changed = { ...identity, access: { ...identity.access, ...networks } };
    const edits = Object.entries(listed).map(([name, list]) => `s|^of_${name}=.*|of_${name}='${list}'|`);
    const script = `${LOCK}
sed -i ${quotedWord(edits.join(';'))} ${root}/filter
cp -p ${file} ${file}.new
printf %s ${quotedWord(JSON.stringify(changed))} > ${file}.new
sync ${root}/filter ${file}.new
mv ${file}.new ${file}
if systemctl --quiet is-active ${this.#unit}-filter.service; then sh ${root}/filter; fi`;
    await this.shell.run(`update the networks of ${this.name.id}`, script);
  }

  /** Stops it until it is started: a boot of its server does not. */
  async disable(): Promise<void> {
    await this.shell.run(`stop ${this.name.id}`, `${LOCK}\nsystemctl --quiet disable --now ${this.#unit}.service`);
  }

  /** Stops it, and replaces its IP address in its identity and its scripts, whichever release has written them. */
  async readdress(from: string, to: string): Promise<void> {
    const { root, identity } = this.#layout;
    const script = `${LOCK}
systemctl stop ${this.#unit}.service
sed -i -E 's,(^|[^0-9.])${from.replaceAll('.', '\\.')}([^0-9/]|$),\\1${to}\\2,g' ${root}/filter ${root}/connections ${identity}
sync -f ${root}`;
    await this.shell.run(`give ${this.name.id} the address ${to}`, script);
  }

  /** Sends new connections of the clients' port to its agent, which holds each until the cluster accepts writes. */
  async holdClients(isOn: boolean): Promise<void> {
    const { root } = this.#layout;
    const script = `${isOn ? 'touch' : 'rm -f'} ${root}/holding\nsync ${root}\nsh ${root}/filter`;
    await this.shell.run(`update the packet filter of ${this.name.id}`, script);
  }

  /**
   * Takes the clients that are redirected to the server's other node, for longer than a step-down can take. The rule is
   * added to the loaded table.
   *
   * @param from that node's address. @param to its own
   */
  async takeRedirects(from: string, to: string): Promise<void> {
    const { root, runtime } = this.#layout;
    const [table, set] = [`inet ${this.#unit}`, `redirects_${Date.now()}`];
    const script = `cd ${runtime}
exec 9<> nft
flock 9
cat > redirects <<END
add set ${table} ${set} { type inet_service; flags timeout; elements = { ${listenerOf(from, 'redirected').port} timeout 2m } }
add rule ${table} endpoint meta nfproto ipv4 fib daddr type local tcp dport @${set} dnat ip to ${hostPortOf(to, 'redirected')}
END
echo 'include "${runtime}/redirects"' 1<> nft
for attempt in $(seq 250); do
  if ${root}/nft/nft list set ${table} ${set} > /dev/null 2>&1; then exit 0; fi
  sleep 0.02
done
echo 'the rule was not loaded: see the journal of ${this.#unit}-filter.service' >&2
exit 1`;
    await this.shell.run(`lead redirected clients to ${this.name.id}`, script);
  }

  async start(): Promise<void> {
    const { root, program } = this.#layout;
    const script = `${LOCK}
test -e ${program}/manifest.json || { echo 'its image is missing' >&2; exit 1; }
# The units are on another disk than the data, and may be reverted without it.
if [ -d ${root}/units ]; then
  for unit in ${root}/units/*; do
    [ -e "${UNITS}/\${unit##*/}" ] || { cp "$unit" ${UNITS}; systemctl daemon-reload; }
  done
fi
${findUsers(this.#unit)}
${nameUsers(this.#unit)}
${this.exemptFromNeedrestart()}
systemctl --quiet enable ${this.#unit}.service
# A power cut must not find half a node.
sync -f ${root} ${UNITS}
systemctl start ${this.#unit}.service ${this.#unit}-agent.service || { journalctl --quiet -o cat -n 10 -u '${this.#unit}*' >&2; exit 1; }`;
    await this.shell.run(`start ${this.name.id}`, script);
  }
}

/** The script that runs the tunnel of the newest image that the host has of these nodes. */
export function tunnelScript(environment: string, ids: readonly string[]): string {
  const manifests = ids.map((id) => `${servicesLayout(`${environment}-${id}`).program}/manifest.json`);
  return `manifest=$(ls -t ${manifests.join(' ')} 2>/dev/null | head -n 1)
[ -n "$manifest" ] || { echo 'it has no node' >&2; exit 1; }
cd /
exec "\${manifest%/*}/bin/node" "\${manifest%/*}/${TUNNEL_PROGRAM}"`;
}
