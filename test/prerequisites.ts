import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { HAS_PROVIDER } from './aws/provider.js';
import { HAS_SSHD } from './channel/support/sshd.js';
import { HAS_CLOUD_PROVIDERS } from './clouds/providers.js';
import { HAS_POSTGRES } from './e2e/configuration/support/postgres.js';
import { HAS_VAULT_PROVIDER } from './e2e/configuration/support/provider.js';
import { HAS_SLAPD } from './e2e/support/directory.js';
import { EVERYTHING } from './e2e/support/everything.js';
import { hasPython } from './e2e/support/python.js';
import { HAS_DISKS, HAS_FIREWALL } from './e2e/troubles/support/host.js';
import { hasVault } from './engine/support/test-engine.js';
import { PROMETHEUS, PROMTOOL } from './monitoring/support/prometheus.js';
import { HAS_QEMU } from './qemu/virtual-machine.js';
import { browserPath } from './review/support/browser.js';
import { HAS_RIG } from './stock/rig.js';

const runs = (program: string, argument: string) => spawnSync(program, [argument]).status === 0;
const BY_SET_UP = 'install micromamba, then CI=true npm test';

/** What tests are skipped without: whether it is there, the tests, and how to get it. */
const USUAL = [
  [hasVault('1.21.4') && hasVault('1.19.0'), 'Vault', 'npx quorate engine fetch vault@1.21.4 vault@1.19.0'],
  [HAS_RIG, 'real machines', 'as root: CI=true npm test'],
  [existsSync('/usr/bin/systemd-analyze'), 'systemd units', 'apt-get install systemd'],
  [HAS_SSHD, 'a real SSH server', 'apt-get install openssh-server'],
  [browserPath() !== undefined, 'pages in a browser', 'apt-get install chromium'],
  [PROMTOOL !== undefined && PROMETHEUS !== undefined, 'alerts', 'apt-get install prometheus'],
  [await hasPython(), 'the Python client', 'apt-get install python3-venv'],
  [runs('go', 'version'), 'Go programs', 'install Go'],
  [runs('micromamba', '--version'), 'downloads from conda-forge', 'install micromamba'],
  [runs(process.env['QUORATE_TOFU'] || 'tofu', 'version'), 'OpenTofu', BY_SET_UP],
  [HAS_PROVIDER && HAS_CLOUD_PROVIDERS, 'the providers of the clouds', BY_SET_UP],
] as const;

const LONG = [
  [HAS_QEMU, 'virtual machines', 'as root: npm run test:all'],
  [HAS_FIREWALL && HAS_DISKS, 'firewalls and frozen disks', 'as root: apt-get install nftables e2fsprogs'],
  [HAS_VAULT_PROVIDER, 'the provider vault', 'install micromamba'],
  [HAS_POSTGRES, 'database credentials', 'apt-get install postgresql'],
  [HAS_SLAPD, 'LDAP', 'apt-get install slapd'],
] as const;

// `npm test` runs this file last. In CI a test that was skipped for lack of something is a failure.
const missing = [...USUAL, ...(EVERYTHING ? LONG : [])].filter(([isThere]) => !isThere);
for (const [, what, how] of missing) process.stderr.write(`Skipped the tests of ${what}. To run them: ${how}\n`);
if (missing.length > 0 && process.env['CI'] === 'true') process.exitCode = 1;
