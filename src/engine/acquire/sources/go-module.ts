import { access } from 'node:fs/promises';
import { join } from 'node:path';
import { endOfOutput, sha256Of } from '../../../lib/index.js';
import { QuorateError } from '../../../schema/index.js';
import { BUILD_PID_FILE } from '../cache/publish.js';
import { checksumMismatch, MAKE_ROOM, SAYS_DISK_FULL, SourceUnavailable } from '../failures.js';
import type { GoModuleArtefact } from '../lock/lock-file.js';
import { releaseName } from '../release.js';
import { findPrograms } from './find-program.js';
import { type BuildResult, runGo } from './go-build.js';
import type { Fetch, SourceContext } from './source.js';

const SHOW_EVERY_MS = 500;

/** Builds the engine from its Go module. The result has to match the lock's checksum. For labs and tests. */
export const fromGoModule: Fetch<GoModuleArtefact> = async (context, artefact, draft) => {
  const { entry, enginesDir, env, signal } = context;
  const recipe = join(enginesDir, artefact.folder);
  await requireRecipe(recipe, context);
  const result = await runGo(await findGo(env, artefact), goBuildArguments(draft.program), {
    cwd: recipe,
    env: goEnvironment(artefact, entry.platform, env),
    pidFile: join(draft.dir, BUILD_PID_FILE),
    onLine: reporter(context),
    signal,
  });
  if (result.code !== 0) throw failed(result, context);
  const received = await sha256Of(draft.program, signal);
  if (received !== artefact.sha256) {
    throw checksumMismatch(
      `${releaseName(entry)} built from ${recipe} with ${artefact.toolchain}`,
      artefact.sha256,
      received,
      'Nothing was kept. The recipe or the toolchain differs from the one that was locked: restore the committed `engines` directory.',
    );
  }
};

async function requireRecipe(recipe: string, { entry }: SourceContext): Promise<void> {
  for (const file of ['go.mod', 'go.sum', 'main.go']) {
    await access(join(recipe, file)).catch((error: unknown) => {
      throw new SourceUnavailable(
        'QRT-ENGINE-NO-RECIPE',
        `${join(recipe, file)} does not exist, so ${releaseName(entry)} cannot be built`,
        'Restore the committed `engines` directory, or reach the vendor’s release.',
        { cause: error },
      );
    });
  }
}

async function findGo(env: NodeJS.ProcessEnv, { toolchain }: GoModuleArtefact): Promise<string> {
  const [go] = await findPrograms('go', env);
  if (go !== undefined) return go;
  throw new SourceUnavailable(
    'QRT-GO-MISSING',
    'Go is not installed',
    `Install Go 1.21 or newer (it fetches ${toolchain} by itself), or reach the vendor’s release.`,
  );
}

function reporter({ onProgress }: SourceContext): (line: string) => void {
  let shown = Number.NEGATIVE_INFINITY;
  return (line) => {
    const now = performance.now();
    if (now - shown < SHOW_EVERY_MS) return;
    shown = now;
    onProgress?.({ type: 'building', detail: line.replace(/^go: /, '') });
  };
}

const SAYS_OFFLINE =
  /dial tcp|no such host|connection refused|i\/o timeout|TLS handshake|proxyconnect|module lookup disabled/i;
const SAYS_TOOLCHAIN = /toolchain not available|toolchain upgrade needed|requires go >=/i;

function failed({ code, tail }: BuildResult, { entry }: SourceContext): Error {
  const output = endOfOutput(tail.join('\n'));
  const what = `go build of ${releaseName(entry)} exited with ${code ?? 'a signal'}:\n${output}`;
  if (SAYS_DISK_FULL.test(output)) {
    return new QuorateError('QRT-DISK-FULL', what, MAKE_ROOM);
  }
  if (SAYS_TOOLCHAIN.test(output)) {
    return new SourceUnavailable(
      'QRT-GO-MISSING',
      what,
      'Install Go 1.21 or newer, and let it reach a module mirror (GOPROXY).',
    );
  }
  if (SAYS_OFFLINE.test(output)) {
    return new SourceUnavailable(
      'QRT-ENGINE-OFFLINE',
      what,
      'Check the network, or set GOPROXY to a module mirror that this machine reaches.',
    );
  }
  return new SourceUnavailable('QRT-ENGINE-BUILD', what, 'Check the output above; the recipe is in `engines`.');
}

/** Variables that go inherits: how to reach a module mirror and where its caches are. They do not change the bytes. */
const INHERITED = [
  'PATH',
  'HOME',
  'TMPDIR',
  'XDG_CACHE_HOME',
  'XDG_CONFIG_HOME',
  'GOPATH',
  'GOCACHE',
  'GOMODCACHE',
  'GOENV',
  'GOPROXY',
  'GOPRIVATE',
  'GONOPROXY',
  'GOAUTH',
  'NETRC',
  'GOSUMDB',
  'HTTP_PROXY',
  'HTTPS_PROXY',
  'NO_PROXY',
  'http_proxy',
  'https_proxy',
  'no_proxy',
  'SSL_CERT_FILE',
  'SSL_CERT_DIR',
] as const;

/**
 * Environment variables of a build. Everything that changes the bytes is fixed. Users may choose another checksum
 * database but not switch it off, and every module is checked against the recipe's go.sum anyway.
 */
export function goEnvironment(
  { toolchain }: GoModuleArtefact,
  platform: string,
  env: NodeJS.ProcessEnv,
): Record<string, string> {
  const inherited = INHERITED.flatMap((name) => {
    const value = env[name];
    return value === undefined || (name === 'GOSUMDB' && value === 'off') ? [] : [[name, value] as const];
  });
  const [goos = 'linux', goarch = 'amd64'] = platform.split('_');
  return {
    ...Object.fromEntries(inherited),
    CGO_ENABLED: '0',
    GO111MODULE: 'on',
    GOAMD64: 'v1',
    GOARCH: goarch,
    GOARM64: 'v8.0',
    GOFIPS140: 'off',
    // Must not be empty: go ignores an empty variable and uses the value from the user's own settings.
    GOFLAGS: '-buildvcs=false',
    GOOS: goos,
    GOTOOLCHAIN: toolchain,
    GOWORK: 'off',
  };
}

/** Arguments of the build: no paths, version data or symbols. `minimal` leaves out plugins that a lab does not need. */
export const goBuildArguments = (output: string): readonly string[] => [
  'build',
  '-mod=readonly',
  '-tags',
  'minimal',
  '-trimpath',
  '-ldflags',
  '-s -w',
  '-v',
  '-o',
  output,
  '.',
];
