// Finds the versions that Quorate installs, pins or recommends, where they are written.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { reviewWorkflow } from '../../src/cli/init/review-workflow.js';
import { writeUpgradeWorkflow } from '../../src/cli/upgrade/workflow.js';
import { OPENTOFU } from '../../src/engine/index.js';
import { NODE_RUNTIME } from '../../src/image/machine/node-runtime.js';
import { SYSTEMS } from '../../src/platforms/machines/recipe.js';
import { type Product, USUAL_DEBIAN } from '../../src/schema/index.js';

export interface Pin {
  readonly kind: Product | 'action' | 'image' | 'runner' | 'system';
  /** For an action `OWNER/NAME@REF`, for an image `NAME:TAG`, for a system its name in `/etc/os-release`. */
  readonly version: string;
  readonly where: string;
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const PATTERNS: readonly (readonly [Pin['kind'], RegExp])[] = [
  ['action', /\buses: *["']?([\w-]+\/[\w./-]+@[\w.-]+)/g],
  // Alternatives in comments.
  ['action', /\b([\w-]+\/[\w./-]+@[0-9a-f]{40})\b/g],
  ['Node.js', /(?:\bnode-version: *["']?|Install Node\.js )([^\s"']+?)\.?(?=[\s"']|$)/g],
  ['Terraform', /\bterraform_version: *["']?([^\s"']+)/g],
  ['OpenTofu', /\btofu_version: *["']?([^\s"']+)/g],
  ['image', /\b(?:image|container): *["']?([\w./-]+:[\w.-]+)/g],
  ['runner', /\bruns-on: *["']?((?:ubuntu|macos|windows)-\d[\w.-]*)/g],
];

/** The pins in a workflow, or in a page that shows one. */
export function pinsIn(text: string, where: string): Pin[] {
  return PATTERNS.flatMap(([kind, pattern]) =>
    [...text.matchAll(pattern)].map(([, version = '']) => ({ kind, version, where })),
  );
}

/** Programs that only tests run are left out: some are old on purpose. */
export function allPins(): Pin[] {
  const below = (dir: string) =>
    readdirSync(join(ROOT, dir), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.(ya?ml|md)$/.test(name))
      .map((name) => join(dir, name));
  const files = [
    ...['.github', 'docs/examples', 'docs/guides', 'docs/reference'].flatMap(below),
    ...['action.yml', 'bin/node-version.cjs', 'scripts/setup/requirements.mjs'],
  ];
  return [
    { kind: 'OpenTofu', version: OPENTOFU.version, where: 'OPENTOFU' },
    { kind: 'Node.js', version: NODE_RUNTIME.version, where: 'NODE_RUNTIME' },
    { kind: 'system', version: `debian ${USUAL_DEBIAN}`, where: 'USUAL_DEBIAN' },
    ...SYSTEMS.map((version) => ({ kind: 'system' as const, version, where: 'SYSTEMS' })),
    ...files.flatMap((file) => pinsIn(readFileSync(join(ROOT, file), 'utf8'), file)),
    ...['github.com', 'github.example.com', 'gitlab.com'].flatMap((host) =>
      pinsIn(generatedFor(host), `the workflows for ${host}`),
    ),
  ];
}

/** What `init` and `upgrade --workflow` write in a clone of a repository on this host. */
function generatedFor(host: string): string {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-pins-'));
  try {
    execFileSync('git', ['init', '--quiet'], { cwd: dir });
    execFileSync('git', ['remote', 'add', 'origin', `https://${host}/acme/vault.git`], { cwd: dir });
    const deploy = { ci: { repository: `${host}/acme/vault`, branch: 'main' }, account: '1', region: 'eu-west-1' };
    const reviews = [reviewWorkflow(dir), reviewWorkflow(dir, false, deploy)].map(({ text }) => text);
    return [...reviews, readFileSync(join(dir, writeUpgradeWorkflow(dir, 'prod', true)), 'utf8')].join('\n');
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}
