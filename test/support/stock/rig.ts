import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { execa } from 'execa';
import { HAS_MACHINES } from '../drivers/nspawn/has-machines.js';
import { until } from '../until.js';
import { askingAt, type Listed } from './ask.js';
import type { Kind, State } from './hypervisor.js';
import { LEASES } from './network.js';
import programs from './programs.json' with { type: 'json' };
import { rigAt } from './server.js';
import { type Image, stockDisk, stockRoot } from './systems.js';

/** Whether a rig of the kind `nspawn` can run here. The kind `qemu` needs `HAS_QEMU`. */
export const HAS_RIG =
  HAS_MACHINES &&
  Object.keys(programs).every((name) => ['/usr/bin', '/usr/sbin'].some((dir) => existsSync(join(dir, name))));

/** An emulated server with two nodes, or an old and a new one during an upgrade, keep one core busy. */
const VIRTUAL_MACHINES = Math.max(1, availableParallelism() - 1);

/**
 * The kind of one of a cluster's servers. Those that this host has no core to emulate are containers.
 *
 * @param index of the server or of its zone, from 0
 */
export const kindOfServer = (kind: Kind, index: number): Kind => (index < VIRTUAL_MACHINES ? kind : 'nspawn');

export type Rig = Awaited<ReturnType<typeof startRig>>;

interface ServerRequest {
  readonly name: string;
  readonly userData: string;
  /** @default 'debian-12' */
  readonly image?: Image;
  /** That of a machine that is gone. @default one that no machine had before */
  readonly address?: string;
  /** @default the rig's kind */
  readonly kind?: Kind;
}

const KEEPER = fileURLToPath(new URL('keeper.ts', import.meta.url));
const PROVIDER = fileURLToPath(new URL('provider.ts', import.meta.url));
const TSX = pathToFileURL(createRequire(import.meta.url).resolve('tsx')).href;
const BOOT_MS = 900_000;

/** Starts somebody's hypervisor, which makes stock machines with cloud-init on one network. */
export async function startRig({ kind }: { readonly kind: Kind }) {
  await (kind === 'qemu' ? stockDisk() : stockRoot('debian-12'));
  // Not below the test's own directory: paths of sockets are short, and whoever removes that directory must meet no mounts.
  const dir = await mkdtemp(join(tmpdir(), 'quorate-rig-'));
  // In a session of its own, so that it can clear up after a signal to the test's whole group.
  const keeper = execa(process.execPath, ['--import', TSX, KEEPER, kind, dir], { detached: true });
  const [line] = await Promise.race([once(keeper.stdout, 'data'), keeper.then(() => ['the rig has ended'])]);
  const addresses = JSON.parse(String(line)) as Record<'network' | 'gateway' | 'operator' | 'namespace', string>;
  await build({
    entryPoints: [PROVIDER],
    outfile: join(dir, 'provider.cjs'),
    bundle: true,
    platform: 'node',
    minify: true,
  });
  let lastFree = LEASES.last;
  const kinds = new Map<string, Kind>();

  const ask = askingAt(dir);

  return {
    ...rigAt(dir),
    ...addresses,
    /** For `rigAt` in another process. */
    dir,
    /** Returns when it is switched on, before it has booted. @throws Error when the name is taken */
    async create({ userData, ...request }: ServerRequest) {
      kinds.set(request.name, request.kind ?? kind);
      return { address: await ask('create', request, userData) };
    },
    destroy: async (name: string) => void (await ask('destroy', { name })),
    cutPower: async (name: string) => void (await ask('cut-power', { name })),
    powerOn: async (name: string) => void (await ask('power-on', { name })),
    state: async (name: string) => (await ask('state', { name })) as State,
    console: (name: string) => ask('console', { name }),
    list: async () => JSON.parse(await ask('list')) as Listed[],
    /** Runs a shell script as root, not through the network. @throws Error with its output when it fails */
    run: (name: string, script: string) => ask('run', { name }, script),
    /** Waits until cloud-init has finished in this boot. */
    async booted(name: string): Promise<void> {
      const poll = async () => {
        await sleep(250);
        const seen = await ask('console', { name });
        const notYet = () => ({ not: seen.slice(-2000) });
        // The shell of a virtual machine does not answer early in a boot.
        if ((kinds.get(name) ?? kind) === 'qemu' && !/Cloud-init .* finished/.test(seen)) return notYet();
        return await ask('run', { name }, 'test -e /run/cloud-init/result.json').catch(notYet);
      };
      await until(`${name} boots`, poll, BOOT_MS);
    },
    /** An address of the network that no machine gets, and that was not returned before. */
    freeAddress(): string {
      if (++lastFree > 254) throw new Error('the rig has no free address left');
      return addresses.gateway.replace(/\d+$/, String(lastFree));
    },
    /** Removes the machines, the network and the directory. */
    async stop(): Promise<void> {
      keeper.stdin.end();
      await keeper;
    },
  };
}
