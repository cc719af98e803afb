import { join } from 'node:path';
import {
  BASE_PACKAGES,
  bringPackages,
  missingPackages,
  type ProgramFile,
  programsIn,
  provision,
  putOn,
  type Runner,
  runOn,
} from '../../image/index.js';
import { cacheDirectory, hexSha256, quotedWord } from '../../lib/index.js';
import {
  type Architecture,
  type IdentityDocument,
  type ImageManifest,
  MACHINE_IDENTITY,
  MACHINE_PROGRAM,
  type ProvisioningStep,
  QuorateError,
  reasonOf,
  unixLineEnds,
} from '../../schema/index.js';
import { OVERRIDDEN_SSH_SETTINGS, QUIET, SET_UP_USER, START } from './recipe.js';

/** Runs every command of a login as root. */
export function asRoot(login: Runner): Runner {
  return {
    run: (command, input, signal) =>
      login.run(`sudo -n sh -c ${quotedWord(`umask 022; cd /; ${command}`)}`, input, signal),
  };
}

/** The system's own timers may be updating it. */
const APT = 'apt-get -qq -o DPkg::Lock::Timeout=300';

/**
 * Installs the packages that the stock system lacks, from its own mirror. Can be repeated.
 *
 * @param ctx `carried`: the architecture of a Debian that reaches no mirror, and gets the packet filter from here
 * @throws QuorateError `QRT-BAKE-PACKAGES`
 */
export async function installMissing(
  root: Runner,
  further: readonly string[],
  ctx: SetupContext & { readonly carried?: Architecture | undefined },
): Promise<void> {
  const lacking = () => missingPackages(root, [...BASE_PACKAGES, ...further], ctx.signal);
  let missing = await lacking();
  if (ctx.carried && missing.includes('nftables')) {
    ctx.progress('bring nftables');
    await bringPackages(root, join(cacheDirectory(), 'packages'), ctx.signal, ctx.carried).catch((cause: unknown) => {
      ctx.signal.throwIfAborted();
      const fix =
        'This host fetches it from deb.debian.org, or from the mirror in QUORATE_DEBIAN_MIRROR: check that it reaches one, then deploy again.';
      throw new QuorateError('QRT-BAKE-PACKAGES', `the server lacks nftables: ${reasonOf(cause)}`, fix, { cause });
    });
    missing = await lacking();
  }
  if (missing.length === 0) return;
  ctx.progress(`install ${missing.join(', ')}`);
  const script = `systemctl stop apt-daily.timer apt-daily-upgrade.timer 2>/dev/null || true
for attempt in 1 2 3; do ${APT} update >&2 && break; sleep 5; done
DEBIAN_FRONTEND=noninteractive ${APT} -y install --no-install-recommends ${missing.join(' ')} >&2 </dev/null`;
  await runOn(root, 'install them', script, ctx.signal).catch((error: unknown) => {
    ctx.signal.throwIfAborted();
    throw new QuorateError(
      'QRT-BAKE-PACKAGES',
      `the server lacks ${missing.join(', ')}: ${reasonOf(error)}`,
      "Let new servers reach their distribution's mirror, or give them an image that has these packages; then deploy again.",
      { cause: error },
    );
  });
}

/** Installs the updates of the server's distribution. Can be repeated. @throws QuorateError `QRT-BAKE-PACKAGES` */
export async function upgradePackages(root: Runner, { signal, progress }: SetupContext): Promise<void> {
  progress('install updates');
  const script = `systemctl stop apt-daily.timer apt-daily-upgrade.timer 2>/dev/null || true
update() { ${APT} --error-on=any update >&2; }
update || { sleep 10; update; }
DEBIAN_FRONTEND=noninteractive ${APT} -y -o DPkg::Options::=--force-confold --with-new-pkgs upgrade >&2 </dev/null`;
  await runOn(root, 'install its updates', script, signal).catch((cause: unknown) => {
    signal.throwIfAborted();
    const fix =
      "Let new servers reach their distribution's mirror, or remove this stack from `bases` in quorate.lock.json; then deploy again.";
    throw new QuorateError('QRT-BAKE-PACKAGES', reasonOf(cause), fix, { cause });
  });
}

interface SetupContext {
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/** What a server is set up from. */
interface SetupRequest extends SetupContext {
  /** Directory of the image, and its checked manifest. */
  readonly dir: string;
  readonly manifest: ImageManifest;
  readonly architecture: Architecture;
  readonly steps: readonly ProvisioningStep[];
  readonly identity: IdentityDocument;
  /** The address from which the server sees this host. */
  readonly caller: string;
}

/**
 * Takes the steps of a bake on the server itself, and starts its agent. Cannot be repeated: afterwards nobody can log
 * in, and after a failure the server is replaced.
 *
 * @throws QuorateError `QRT-IMAGE-STEP` when a step of the stack fails; `QRT-SERVER-UNFIT` when the server's SSH
 *   configuration overrides Quorate's
 */
export async function setUp(root: Runner, request: SetupRequest): Promise<void> {
  const { dir, manifest, steps, identity, signal, progress } = request;
  const programs = await programsIn(request);
  const lacking = await lackingOf(root, programs, signal);
  progress(lacking.length === 0 ? 'its disk has engine and agent' : 'copy engine and agent');
  const engineFile = manifest.engine.file;
  await provision(root, { assets: dir, engineFile, programs: lacking, quiet: QUIET }, signal);
  const { files: _, ...about } = manifest;
  await putJson(root, join(MACHINE_PROGRAM, 'manifest.json'), { ...about, files: filesOf(programs) }, signal);
  await putJson(root, MACHINE_IDENTITY, identity, signal);
  for (const { name, script } of steps) {
    progress(name);
    await runOn(root, `do the step "${name}"`, unixLineEnds(script), signal).catch((error: unknown) => {
      signal.throwIfAborted();
      const fix = 'It is a provisioning step of your stack: correct it. The next deploy replaces the server.';
      throw new QuorateError('QRT-IMAGE-STEP', reasonOf(error), fix);
    });
  }
  await assertSshSettings(root, request);
  await runOn(root, 'start its agent', START, signal);
}

/** Runs while the set-up's own login still works: after it, nobody could find out why operators cannot connect. */
async function assertSshSettings(root: Runner, { identity, caller, signal }: SetupRequest): Promise<void> {
  const script = `caller=${quotedWord(caller)}${OVERRIDDEN_SSH_SETTINGS}`;
  const overridden = (await runOn(root, 'report its SSH settings', script, signal)).trim();
  if (overridden === '') return;
  throw new QuorateError(
    'QRT-SERVER-UNFIT',
    `the SSH configuration of ${identity.machine_id} overrides these settings of Quorate: ${overridden.replaceAll('\n', '; ')}`,
    `Remove the Match block or other cause from your image or provisioning steps; \`sshd -T\` as ${SET_UP_USER}@${identity.address} shows the settings. The next deploy replaces the server.`,
  );
}

/** The programs that the server does not have. A baked disk has them, or those of another image, which are deleted. */
async function lackingOf(root: Runner, programs: readonly ProgramFile[], signal: AbortSignal): Promise<ProgramFile[]> {
  const lines = programs.map(({ file, sha256: sum }) => `${sum}  ./${file}`);
  const script = `cd ${MACHINE_PROGRAM} 2>/dev/null || exit 0
find . ! -type d | while read -r file; do
  line=$(sha256sum "$file" || true)
  case $line in ${lines.map(quotedWord).join('|')}) echo "$line" ;; *) rm -f "$file" ;; esac
done`;
  const there = (await runOn(root, 'list its binaries', script, signal)).split('\n');
  return programs.filter((_, at) => !there.includes(lines[at] ?? ''));
}

function filesOf(programs: readonly ProgramFile[]): Record<string, string> {
  return Object.fromEntries(programs.map(({ file, sha256: sum }) => [file, sum]));
}

async function putJson(root: Runner, path: string, value: unknown, signal: AbortSignal): Promise<void> {
  const content = `${JSON.stringify(value, null, 2)}\n`;
  await putOn(root, { path, mode: 0o644, sha256: hexSha256(content), content }, signal);
}
