import { expect, test } from 'vitest';
import { PhaseLinesView, PhaseView } from '../../../../src/cli/deploy/views.js';
import { LinesView, showStop } from '../../../../src/terraform/apply.js';

const CLUSTER = 'quorate_cluster.cluster';
const MACHINES = ['a', 'b', 'c'].map((slot) => `quorate_machine.machines["${slot}"]`);

/** The lines that stay on the terminal. */
async function linesOf(deploy: (view: PhaseView) => void): Promise<string[]> {
  const lines: string[] = [];
  const view = new PhaseView((line) => void lines.push(line), {
    start: () => undefined,
    detail: () => undefined,
    finish: (title, detail) => void lines.push(`✔ ${title}${detail.replace(/^ \(\d+ s\)$/, '')}`),
    fail: (_, why) => void lines.push(`✖ ${why}`),
    afterwards: (work) => void work(),
    close: async () => undefined,
  });
  deploy(view);
  await view.close();
  return lines;
}

function applyAll(view: PhaseView, action: string, addresses = MACHINES): void {
  for (const address of addresses) view.started(address, action);
  for (const address of addresses) view.finished(address, action);
}

test('an upgrade takes one line per phase', async () => {
  const phases = 'secure snapshot join trust join admit promote retire move-leadership retire secure settle';
  const lines = await linesOf((view) => {
    applyAll(view, 'update', ['quorate_image.image']);
    applyAll(view, 'create');
    view.started(CLUSTER, 'update');
    for (const phase of phases.split(' ')) view.progress('a step', phase);
    view.finished(CLUSTER, 'update');
    applyAll(view, 'delete');
  });
  expect(lines).toEqual([
    '✔ create and update resources',
    '✔ check the cluster',
    '✔ apply the engine settings',
    '✔ take and verify a snapshot',
    '✔ join and verify nodes',
    '✔ retire old nodes',
    '✔ destroy resources',
  ]);
});

test('a log has a line for each phase and each other message, and tells the heartbeat which steps it leaves out', () => {
  const lines: string[] = [];
  const view = new PhaseLinesView((line) => void lines.push(line));
  const hidden = 'preflight secure join trust waiting admit retire secure settle'.split(' ').filter((phase) => {
    const isHidden = view.hides(phase);
    view.progress(`a line of ${phase}`, phase);
    return isHidden;
  });
  expect(lines).toEqual([
    '  apply the engine settings …',
    '  join and verify nodes …',
    '  a line of waiting',
    '  retire old nodes …',
  ]);
  expect(hidden).toEqual(['preflight', 'trust', 'admit', 'secure', 'settle']);
});

test('a failure marks its phase, and warnings stay', async () => {
  const lines = await linesOf((view) => {
    view.progress('join a', 'join');
    view.started(CLUSTER, 'update');
    view.progress('QRT-RISK: a warning');
    view.progress('not tried', 'notice');
    view.failed(CLUSTER, 'update');
  });
  expect(lines).toEqual([
    '  QRT-RISK: a warning',
    '  not tried',
    `✖ join and verify nodes: could not update ${CLUSTER}`,
  ]);
});

const WAIT = `Error: QRT-UNSEAL-NEEDED: b is sealed\n(${CLUSTER})`;

test('a wait for shares is no failure of its phase', async () => {
  const lines = await linesOf((view) => {
    view.started(CLUSTER, 'update');
    view.progress('restart b', 'migrate-seal');
    showStop(view, CLUSTER, 'update', [WAIT]);
  });
  expect(lines).toEqual(['✔ check the cluster', '✔ migrate the seal: stopped, and waits for its share holders']);
});

test.each([
  ['waits for its share holders', [WAIT]],
  ['waits for its share holders', ['Error: denied\n(a.b)', WAIT]],
  ['FAILED', [`Error: QRT-GATE-FAILED: b\n(${CLUSTER})`]],
  ['FAILED', [WAIT, `Error: QRT-STORE: b\n(${CLUSTER})`]],
  ['FAILED', ['Error: QRT-UNSEAL-NEEDED: b is sealed\n(quorate_cluster.other)']],
  ['FAILED', []],
])('a log reports a cluster that stopped as "%s" after %j', (words, errors) => {
  const lines: string[] = [];
  showStop(new LinesView((line) => void lines.push(line)), CLUSTER, 'update', errors);
  expect(lines).toEqual([`update ${CLUSTER}: ${words}`]);
});

test('a phase is done only when all objects of one address are', async () => {
  expect(await linesOf((view) => applyAll(view, 'delete', ['a.b', 'a.b']))).toEqual(['✔ destroy resources']);
  const interrupted = await linesOf((view) => {
    view.started('a.b', 'delete');
    applyAll(view, 'delete', ['a.b']);
  });
  expect(interrupted).toEqual([]);
});
