import { Tunnel } from '../../channel/index.js';
import { type HostShell, isAbsent, tunnelScript } from '../../drivers/index.js';
import { Recent } from '../../lib/index.js';
import { ipOf } from '../../schema/index.js';
import type { EnrolledMachine } from '../machine-registry.js';
import type { Servers } from './servers.js';

/** After a failed login the next one waits for this long: servers ban addresses that fail often. */
const AGAIN_MS = 10_000;

/** An apply continues with the tunnels of its plan. Each new one starts Node.js on its server. */
const opened = new Recent<Tunnel>(60_000, ({ isOpen }) => isOpen);

interface Line {
  readonly tunnel: Promise<Tunnel>;
  /** Why the last login failed, and when. */
  failure?: { readonly error: unknown; readonly at: number } | undefined;
}

/**
 * One tunnel to each server. To find that a server is off takes seconds, and a convergence asks before every step. So
 * after a failed login callers get that failure at once, while the next login is tried in the background.
 */
export class Tunnels {
  readonly #lines = new Map<string, Line>();

  constructor(private readonly servers: Servers) {}

  /** @throws QuorateError of the login; Error when the server has no image of this environment */
  async to(machine: EnrolledMachine): Promise<Tunnel> {
    const key = keyOf(machine);
    const known = this.#lines.get(key);
    if (known?.failure) {
      const { error, at } = known.failure;
      if (performance.now() - at > AGAIN_MS) this.#open(machine, { error, at: Number.POSITIVE_INFINITY });
      throw error;
    }
    const tunnel = await (known ?? this.#open(machine)).tunnel;
    if (tunnel.isOpen) return tunnel;
    if (this.#lines.get(key) === known) this.#lines.delete(key);
    return await (this.#lines.get(key) ?? this.#open(machine)).tunnel;
  }

  /** The server has just answered: an earlier failure no longer counts. */
  forgive(machine: EnrolledMachine): void {
    if (this.#lines.get(keyOf(machine))?.failure) this.#lines.delete(keyOf(machine));
  }

  #open(machine: EnrolledMachine, failure?: Line['failure']): Line {
    const [key, servers] = [keyOf(machine), this.servers];
    const start = async (shell: HostShell) => {
      const ids = (await servers.nodes())
        .filter((one) => ipOf(one.address) === ipOf(machine.address))
        .map(({ id }) => id);
      return await Tunnel.over(shell.spawn(tunnelScript(servers.environment, [machine.id, ...ids])));
    };
    const tunnel = opened.of(`${servers.environment} ${key}`, () => servers.shell(machine, start));
    const line: Line = { tunnel, failure };
    this.#lines.set(key, line);
    tunnel.then(
      () => (line.failure = undefined),
      (error: unknown) => {
        if (isAbsent(error)) line.failure = { error, at: performance.now() };
        else if (this.#lines.get(key) === line) this.#lines.delete(key);
      },
    );
    return line;
  }
}

function keyOf({ host }: EnrolledMachine): string {
  return JSON.stringify(host);
}
