import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, symlink } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { readSpec } from '../cluster/index.js';
import { knownReleaseData } from '../engine/index.js';
import { writeFileAtomically } from '../lib/index.js';
import type { Target } from '../monitoring/index.js';
import { QuorateError, reasonOf } from '../schema/index.js';
import type { Environment } from './environment.js';
import { publishAuthorities } from './external-ca.js';

/** Link in the environment's directory to the directory with the files for monitoring, which operations keep up to date. */
const LINK = '.monitoring';
/** Prometheus usually runs as a user of its own. Nothing in these files is secret. */
const FOR_ALL = { mode: 0o644 };
/** Loaded on demand: few operations need it, and its library for YAML is large. */
const monitoring = () => import('../monitoring/index.js');

/**
 * Writes what Prometheus and Grafana need to watch an environment. From then on its operations keep the list of
 * machines and the CAs in that directory up to date.
 *
 * @param dir absolute path
 * @param manual where people read the directory `docs`: a URL, or its path
 * @returns names of the files
 * @throws QuorateError `QRT-MONITORING-FOLDER` when the directory cannot be written
 */
export async function writeMonitoring(environment: Environment, dir: string, manual: string): Promise<string[]> {
  const { alertRules, dashboard, runbook, scrapeConfiguration, ...names } = await monitoring();
  const { name, paths } = environment;
  const discovery = await environment.discovery();
  const [project, isUrl] = [dirname(paths.root), URL.canParse(manual)];
  const docs = isUrl ? manual.replace(/\/+$/, '') : relative(dir, join(project, manual));
  const page = isUrl ? `${docs}/reference/alerts.md` : relative(project, join(dir, names.RUNBOOK_FILE));
  const files = {
    'prometheus.yml': scrapeConfiguration({ environment: name, dir, discovery }),
    [names.RULES_FILE]: alertRules(name, page, await knownReleaseData(process.env, Date.now())),
    [names.RUNBOOK_FILE]: runbook(name, docs),
    'dashboard.json': dashboard(name),
  };
  try {
    await mkdir(dir, { recursive: true });
    for (const [file, text] of Object.entries(files)) await writeFileAtomically(join(dir, file), text, FOR_ALL);
  } catch (cause) {
    throw new QuorateError(
      'QRT-MONITORING-FOLDER',
      `the files for monitoring cannot be written to ${dir}: ${reasonOf(cause)}`,
      'Specify another directory with --out, or get write permission for this one.',
      { cause },
    );
  }
  await mkdir(paths.home, { recursive: true, mode: 0o700 });
  await rm(join(paths.home, LINK), { force: true });
  await symlink(dir, join(paths.home, LINK));
  await updateMonitoring(environment);
  return [...Object.keys(files), names.AUTHORITIES_FILE, ...(discovery ? [] : [names.TARGETS_FILE])];
}

/**
 * Updates what changes in the files of {@link writeMonitoring}; does nothing when there are none. In a cloud, Prometheus
 * finds the machines by itself.
 */
export async function updateMonitoring(environment: Environment): Promise<void> {
  const dir = join(environment.paths.home, LINK);
  if (!existsSync(dir)) return;
  const { AUTHORITIES_FILE, TARGETS_FILE, targetList } = await monitoring();
  await publishAuthorities(environment, join(dir, AUTHORITIES_FILE));
  if (await environment.discovery()) return;
  const file = join(dir, TARGETS_FILE);
  let written = await readFile(file, 'utf8').catch(() => null);
  // Several machines are made or destroyed at the same time, and each updates the list: the last one has to be right.
  for (;;) {
    const list = targetList(await targetsOf(environment));
    if (list === written) return;
    await writeFileAtomically(file, list, FOR_ALL);
    written = list;
  }
}

/** Machines that exist, and machines that the stack has and that are lost. */
async function targetsOf({ store, platformClient }: Environment): Promise<readonly Target[]> {
  const wanted = Object.values((await readSpec(store))?.members ?? {});
  const present = (await (await platformClient()).machines()).filter(({ role }) => role === 'member');
  const all = [...wanted.map(({ machine_id: id, ...member }) => ({ id, ...member })), ...present];
  const byId = new Map(all.map(({ id, address, slot, zone }) => [id, { node: id, address, slot, zone }]));
  return [...byId.values()].toSorted((a, b) => (a.node < b.node ? -1 : 1));
}
