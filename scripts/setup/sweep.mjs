// `quorate down` for a checkout in which nothing is installed or built: it only uses the pid files.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { root } from './child.mjs';

/** An engine hands over leadership before it ends. */
const GRACE_MS = 20_000;
const KILL_MS = 5_000;

/** Ends every process that a pid file of the environment names, then removes its directory. */
export async function sweep(environment, { force = false } = {}) {
  if (!/^[a-z][a-z0-9-]{0,30}$/.test(environment))
    throw new Error(`"${environment}" is not the name of an environment`);
  const dir = join(root, '.quorate', environment);
  const owner = ownerOf(dir) ?? environment;
  if (owner !== environment) {
    process.stderr.write(
      `QRT-FOREIGN-STORE: ${dir} holds the records of the environment ${owner}: if it is a copy, delete it with rm\n`,
    );
    process.exitCode = 1;
    return;
  }
  if (isElsewhere(dir, environment)) {
    process.stderr.write(
      `QRT-ELSEWHERE: machines or keys of ${environment} are not on this computer: run \`npm ci\` first, so that they can be looked at\n`,
    );
    process.exitCode = 1;
    return;
  }
  if (!force && isProtected(dir)) {
    process.stderr.write(`QRT-PROTECTED: the cluster of ${environment} is protected against deletion\n`);
    process.exitCode = 1;
    return;
  }
  if (hasRealMachines(dir)) {
    process.stderr.write(`${environment} has real machines: run \`npm ci\` first, so that all of them can be found\n`);
    process.exitCode = 1;
    return;
  }
  const pidFiles = filesBelow(dir).filter((file) => file.endsWith('.pid'));
  // Agents first: they stop their engines, and would start them again if the engines ended first.
  const agents = pidFiles.filter((file) => basename(file) === 'agent.pid');
  await end(agents.map(identityIn));
  await end(pidFiles.map(identityIn));
  for (const one of [dir, `${dir}.refusal.json`]) rmSync(one, { recursive: true, force: true });
  process.stdout.write(`${environment} is gone\n`);
}

async function end(identities) {
  let left = signal(identities, 'SIGTERM');
  left = await whileAlive(left, GRACE_MS);
  left = await whileAlive(signal(left, 'SIGKILL'), KILL_MS);
  if (left.length > 0) throw new Error(`these processes do not end: ${left.map(({ pid }) => pid).join(', ')}`);
}

function signal(identities, name) {
  const living = identities.filter(isAlive);
  for (const { pid } of living) process.kill(pid, name);
  return living;
}

async function whileAlive(identities, ms) {
  const deadline = Date.now() + ms;
  let left = identities.filter(isAlive);
  while (left.length > 0 && Date.now() < deadline) {
    await delay(100);
    left = left.filter(isAlive);
  }
  return left;
}

/** As in `src/lib`: a pid only counts together with the start time and the boot of its process. */
function isAlive(identity) {
  if (identity && process.platform !== 'linux') return isAliveOnMac(identity);
  if (!identity || identity.bootId !== readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()) return false;
  try {
    const stat = readFileSync(`/proc/${identity.pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return !['Z', 'X'].includes(fields[0]) && Number(fields[19]) === identity.startTime;
  } catch {
    return false;
  }
}

function isAliveOnMac({ pid, startTime }) {
  const options = { env: { LC_ALL: 'C', TZ: 'UTC0' }, encoding: 'utf8' };
  const line = spawnSync('/bin/ps', ['-o', 'state=', '-o', 'lstart=', '-p', String(pid)], options).stdout.trim();
  return !line.startsWith('Z') && Date.parse(`${line.replace(/^\S+\s+/, '')} UTC`) === startTime * 1_000;
}

function identityIn(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return null;
  }
}

/** The environment that the machines in this directory were created for; undefined without machines. */
function ownerOf(dir) {
  const records = filesBelow(join(dir, 'balancer')).filter((file) => basename(file) === 'balancer.json');
  const machines = join(dir, 'machines');
  if (existsSync(machines)) records.push(...readdirSync(machines).map((id) => join(machines, id, 'machine.json')));
  return records.map((file) => identityIn(file)?.environment).find(Boolean);
}

function isProtected(dir) {
  const spec = join(dir, 'cluster', 'spec');
  return existsSync(spec) && /"deletion_protection":\s*true/.test(readFileSync(spec, 'utf8'));
}

/** Whether a deploy has recorded another place for the machines, or the keys were moved, or `cdktf.json` says so. */
function isElsewhere(dir, environment) {
  if (existsSync(join(dir, 'site')) || existsSync(join(dir, 'working', 'moved'))) return true;
  const project = join(root, 'cdktf.json');
  if (!existsSync(project)) return false;
  const { context } = JSON.parse(readFileSync(project, 'utf8').replace(/^\uFEFF/, ''));
  return context?.quorate?.stores?.[environment] !== undefined;
}

/** Their file systems are mounted and must not be deleted as files, and only the driver knows what else they have. */
function hasRealMachines(dir) {
  const machines = join(dir, 'machines');
  if (!existsSync(machines)) return false;
  const records = readdirSync(machines).map((id) => join(machines, id, 'machine.json'));
  return records.some((file) => existsSync(file) && /"driver":\s*"nspawn"/.test(readFileSync(file, 'utf8')));
}

function filesBelow(dir) {
  if (!existsSync(dir)) return [];
  return readdirSync(dir, { withFileTypes: true }).flatMap((entry) => {
    const path = join(dir, entry.name);
    if (entry.isDirectory()) return entry.name === 'data' ? [] : filesBelow(path);
    return [path];
  });
}
