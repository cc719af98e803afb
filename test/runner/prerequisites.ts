import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { HAS_GO } from '../support/agent/go.js';
import { HAS_PROVIDER } from '../support/aws/provider.js';
import { HAS_SSHD } from '../support/channel/sshd.js';
import { HAS_CLOUD_PROVIDERS } from '../support/clouds/providers.js';
import { HAS_POSTGRES } from '../support/configuration/postgres.js';
import { HAS_VAULT_PROVIDER } from '../support/configuration/provider.js';
import { hasVault } from '../support/engine/test-engine.js';
import { HAS_ACME } from '../support/labs/acme.js';
import { HAS_SLAPD } from '../support/labs/directory.js';
import { NEWEST } from '../support/labs/newest.js';
import { hasPython } from '../support/labs/python.js';
import { PROMETHEUS, PROMTOOL } from '../support/monitoring/prometheus.js';
import { HAS_APT } from '../support/object-storage/ceph.js';
import { HAS_QEMU } from '../support/qemu/virtual-machine.js';
import { CONSUL } from '../support/rehearse/laptop.js';
import { browserPath } from '../support/review/browser.js';
import { HAS_RIG } from '../support/stock/rig.js';
import { HAS_DISKS, HAS_FIREWALL } from '../support/troubles/host.js';

const runs = (program: string, argument: string) => spawnSync(program, [argument]).status === 0;
const BY_SET_UP = 'install micromamba';

/** What tests are skipped without: whether it is there, the tests, and how to get it. */
const QUICK = [
  [hasVault('1.21.4') && hasVault('1.19.0'), 'Vault', 'npx quorate engine fetch vault@1.21.4 vault@1.19.0'],
  [HAS_GO, 'Go programs', 'install Go'],
  [existsSync('/usr/bin/systemd-analyze'), 'systemd units', 'apt-get install systemd'],
  [await hasPython(), 'the Python client', 'apt-get install python3-venv'],
] as const;

const END_TO_END = [
  [HAS_RIG, 'real machines', 'as root: npm run test:e2e'],
  [HAS_SSHD, 'a real SSH server', 'apt-get install openssh-server'],
  [
    runs('softhsm2-util', '--version') && existsSync('/usr/bin/pkcs11-tool'),
    'an HSM',
    'apt-get install softhsm2 opensc',
  ],
  [browserPath() !== undefined, 'pages in a browser', 'apt-get install chromium'],
  [PROMTOOL !== undefined && PROMETHEUS !== undefined, 'alerts', 'apt-get install prometheus'],
  [runs('micromamba', '--version'), 'downloads from conda-forge', 'install micromamba'],
  [runs(process.env['QUORATE_TOFU'] || 'tofu', 'version'), 'OpenTofu', BY_SET_UP],
  [HAS_PROVIDER && HAS_CLOUD_PROVIDERS, 'the providers of the clouds', BY_SET_UP],
  [NEWEST.every(Boolean), 'the newest Node.js and Terraform', BY_SET_UP],
] as const;

const LONG = [
  [HAS_QEMU, 'virtual machines', 'as root: npm run test:long qemu'],
  [HAS_FIREWALL && HAS_DISKS, 'firewalls and frozen disks', 'as root: apt-get install nftables e2fsprogs'],
  [HAS_VAULT_PROVIDER, 'the provider vault', 'install micromamba'],
  [HAS_POSTGRES, 'database credentials', 'apt-get install postgresql'],
  [CONSUL !== undefined, 'Consul storage', BY_SET_UP],
  [HAS_APT, 'Ceph', 'use Debian 12'],
  [HAS_ACME, 'ACME', 'apt-get install pebble lego'],
  [HAS_SLAPD, 'LDAP', 'apt-get install slapd'],
] as const;

const TIERS = { quick: QUICK, e2e: [...QUICK, ...END_TO_END], long: [...QUICK, ...END_TO_END, ...LONG] };

// Each tier runs this file last. In CI a test that was skipped for lack of something is a failure.
const missing = [...TIERS[process.argv[2] as keyof typeof TIERS]].filter(([isThere]) => !isThere);
for (const [, what, how] of missing) process.stderr.write(`Skipped the tests of ${what}. To run them: ${how}\n`);
if (missing.length > 0 && process.env['CI'] === 'true') process.exitCode = 1;
