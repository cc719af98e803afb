import { benchAws } from './aws.js';
import { benchBalancer } from './balancer.js';
import { benchCommand } from './command.js';
import { benchFailedRequests } from './failed-requests.js';
import { benchGigabyte } from './gigabyte.js';
import { benchGrowth } from './growth.js';
import { benchHundredMegabytes } from './hundred-megabytes.js';
import { benchImages, benchMachines } from './machines.js';
import { benchMainJob, type MainJobFigure } from './main-job.js';
import { describe } from './measure.js';
import { benchOfflineReview } from './offline-review.js';
import { benchReview } from './review.js';
import { benchLeaderLoss } from './rollout/leader-loss.js';
import { benchLeadership } from './rollout/leadership.js';
import { benchUpgrades } from './rollout/upgrade.js';
import { benchServerUpgrade } from './server-upgrade.js';
import { benchServers, benchSlowLink } from './servers.js';
import { benchSickServer } from './sick-server.js';

type Bench = (runs: number) => Promise<readonly MainJobFigure[]> | readonly MainJobFigure[];

const BENCHES: Readonly<Record<string, Bench>> = {
  'main-job': benchMainJob,
  command: benchCommand,
  servers: benchServers,
  'servers-openbao': (runs) => benchServerUpgrade(runs, 'openbao@2.7.1', 'openbao@2.7.2'),
  'servers-vault': (runs) => benchServerUpgrade(runs, 'vault@1.21.3', 'vault@1.21.4'),
  'requests-openbao': (runs) => benchFailedRequests(2 * runs, 'openbao@2.7.1', 'openbao@2.7.2'),
  'requests-vault': (runs) => benchFailedRequests(2 * runs, 'vault@1.21.3', 'vault@1.21.4'),
  'sick-openbao': (runs) => benchSickServer(runs, { name: 'openbao', version: '2.7.2' }, 'quorate'),
  'sick-vault': (runs) => benchSickServer(runs, { name: 'vault', version: '1.21.4' }, 'quorate'),
  'sick-bare-openbao': (runs) => benchSickServer(runs, { name: 'openbao', version: '2.7.2' }, 'bare'),
  'sick-bare-vault': (runs) => benchSickServer(runs, { name: 'vault', version: '1.21.4' }, 'bare'),
  'gigabyte-openbao': (runs) => benchGigabyte(runs, 'openbao@2.6.2', 'openbao@2.7.2'),
  'gigabyte-vault': (runs) => benchGigabyte(runs, 'vault@1.19.0', 'vault@1.21.4'),
  'slow-link-openbao': (runs) => benchSlowLink(runs, 'openbao@2.7.2'),
  'slow-link-vault': (runs) => benchSlowLink(runs, 'vault@1.21.4'),
  images: benchImages,
  machines: benchMachines,
  leadership: (runs) => benchLeadership(4 * runs),
  'upgrade-3': (runs) => benchUpgrades(3, runs),
  'upgrade-5': (runs) => benchUpgrades(5, runs),
  'leader-loss': benchLeaderLoss,
  'hundred-megabytes': benchHundredMegabytes,
  balancer: async () => {
    process.stdout.write(`${await benchBalancer()}\n`);
    return [];
  },
  aws: benchAws,
  growth: benchGrowth,
  review: benchReview,
  'offline-review': benchOfflineReview,
};

/** `npm run bench [RUNS] [NAME…]`: medians, and ratios to something else on this machine. No timing makes it fail. */
const [first = '5', ...named] = process.argv.slice(2);
const runs = /^\d+$/.test(first) ? Number(first) : 5;
const names = runs.toString() === first ? named : [first, ...named];
const unknown = names.filter((name) => !(name in BENCHES));
if (unknown.length > 0 || runs < 1) {
  const expected = `expected a number of runs from 1 on, then any of ${Object.keys(BENCHES).join(', ')}`;
  process.stderr.write(`npm run bench: ${expected}; received ${process.argv.slice(2).join(' ')}\n`);
  process.exit(2);
}
for (const [name, bench] of Object.entries(BENCHES)) {
  if (names.length > 0 && !names.includes(name)) continue;
  for (const figure of await bench(runs)) process.stdout.write(`${describe(figure)}\n${figure.phases ?? ''}`);
}
