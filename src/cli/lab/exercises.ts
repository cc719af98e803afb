import { imageDir } from '../../image/index.js';
import { rejoinJob } from '../../operations/members/rejoin.js';
import { restoreJob } from '../../operations/restore/restore.js';
import { takeSnapshotJob } from '../../operations/snapshots/take.js';
import { QuorateError, type StatusReport, seconds } from '../../schema/index.js';
import type { Practice } from './practice.js';

/** The exercises of the course, in its order. */
export const EXERCISES: Readonly<Record<string, (practice: Practice) => Exercise>> = {
  1: deployment,
  2: joining,
  3: failover,
  4: backup,
};

function deployment(practice: Practice): Exercise {
  return {
    title: 'Deploy three nodes',
    steps: [
      {
        title: `quorate deploy ${practice.name}`,
        why: 'machines are created, one node is initialized, the others join; a second deploy would find nothing to do',
        run: async () => {
          await practice.deploy();
          return summary(await practice.once('be healthy', ({ healthy }) => healthy));
        },
      },
      {
        title: 'write a secret through the balancer and read it back',
        why: 'any node accepts requests: a standby forwards them to the leader',
        run: async () => {
          await practice.write('hello', 'world');
          return `hello = ${await practice.read('hello')}`;
        },
      },
    ],
  };
}

function joining(practice: Practice): Exercise {
  let node = '';
  return {
    title: 'Join a node',
    steps: [
      {
        title: 'remove a standby from the Raft configuration without telling Quorate',
        why: 'a removed node keeps its data, and with that data it can never come back',
        run: async () => {
          const report = await practice.once('be healthy', ({ healthy }) => healthy);
          node = standbyOf(report);
          await practice.asAdmin((admin) => admin.raft.removePeer(node));
          const { voters, problems } = await practice.once('notice it', (observed) => observed.voters < report.voters);
          return `${voters} voters are left; status says ${problems.map(({ code }) => code).join(', ')}`;
        },
      },
      {
        title: `quorate node rejoin ${practice.name} NODE`,
        why: 'wipes the node and lets it join: it catches up, is verified, and gets its vote',
        run: async () => {
          const { voters } = await practice.runOperation('rejoin', rejoinJob(node));
          return `${node} is a member again: ${voters.join(', ')}`;
        },
      },
    ],
  };
}

function failover(practice: Practice): Exercise {
  let leader = '';
  return {
    title: 'Lose the leader',
    steps: [
      {
        title: 'write a secret, then stop the machine that is the leader',
        why: 'acknowledged writes are on a majority of nodes, so every node that can win an election has them',
        run: async () => {
          const report = await practice.once('be healthy', ({ healthy }) => healthy);
          leader = leaderOf(report);
          await practice.write('kept', 'written before the leader stopped');
          await practice.environment.driver.stop(leader);
          const after = await practice.once(
            'elect another leader',
            (observed) => ![null, leader].includes(observed.leader),
          );
          return `${leader} is stopped, ${after.leader} is the leader`;
        },
      },
      {
        title: 'read the secret, write another',
        why: 'two of three nodes are a majority',
        run: async () => {
          await practice.write('later', 'written by two nodes');
          return `kept = ${await practice.read('kept')}`;
        },
      },
      {
        title: 'start the machine again',
        why: 'it comes back with its data, catches up and is a standby; leadership stays where it is',
        run: async () => {
          const { driver, paths } = practice.environment;
          const record = await driver.get(leader);
          await driver.start(leader, imageDir(paths.images, record?.image ?? ''));
          return summary(await practice.once('be healthy', ({ healthy }) => healthy));
        },
      },
    ],
  };
}

function backup(practice: Practice): Exercise {
  let snapshot = '';
  return {
    title: 'Back up and restore',
    steps: [
      {
        title: `write a secret, then quorate snapshot take ${practice.name}`,
        why: 'a snapshot is encrypted by the engine itself; Quorate verifies its checksums',
        run: async () => {
          await practice.once('be healthy', ({ healthy }) => healthy);
          await practice.write('precious', 'from before the mistake');
          const { id, index, size } = await practice.runOperation('snapshot', takeSnapshotJob('an exercise'));
          snapshot = id;
          return `${id}: ${size} bytes, up to index ${index}`;
        },
      },
      {
        title: 'delete the secret',
        why: 'a mistake reaches every node immediately: replication is not a backup',
        run: async () => {
          await practice.delete('precious');
          return `precious = ${await practice.read('precious')}`;
        },
      },
      {
        title: `quorate restore ${practice.name} --snapshot ID`,
        why: 'a safety snapshot first, then everything is as it was; writes stop for six seconds',
        run: async () => {
          const { recovery_ms, lost } = await practice.runOperation('restore', restoreJob(snapshot));
          const found = await practice.read('precious');
          return `precious = ${found}; ${seconds(recovery_ms)} to three verified voters; ${lost.text}`;
        },
      },
    ],
  };
}

function summary({ leader, voters, quorum, failure_tolerance: tolerance }: StatusReport): string {
  return `${leader} is the leader of ${voters} voters, quorum ${quorum}, ${tolerance} may fail`;
}

function leaderOf({ leader, environment }: StatusReport): string {
  if (leader !== null) return leader;
  throw new QuorateError(
    'QRT-NO-LEADER',
    `no node of ${environment} answers as the leader`,
    `Run \`npx quorate deploy ${environment}\`.`,
  );
}

function standbyOf({ nodes, environment }: StatusReport): string {
  const found = nodes.find(({ state }) => state === 'standby');
  if (found) return found.id;
  throw new QuorateError(
    'QRT-EXERCISE',
    `${environment} has no standby, and this exercise needs one`,
    'Deploy a lab of three nodes: QUORATE_LAB_NODES=3.',
  );
}

/** One step of an exercise. */
export interface ExerciseStep {
  readonly title: string;
  /** The reason for the step, shown before it runs. */
  readonly why: string;
  /** @returns the result, as text for the user */
  readonly run: () => Promise<string>;
}

/** Steps that demonstrate one thing. */
export interface Exercise {
  readonly title: string;
  readonly steps: readonly ExerciseStep[];
}
