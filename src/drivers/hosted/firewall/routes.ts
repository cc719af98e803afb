import * as z from 'zod';
import { AddressSet } from '../../../schema/index.js';
import { anyOf, type Match } from './ruleset.js';

const device = z.object({ dev: z.string().optional() });
const route = device.extend({
  type: z.string().default('unicast'),
  dst: z.string().transform((text) => (text === 'default' ? '0.0.0.0/0' : text)),
  table: z.coerce.string().default('main'),
  nexthops: z.array(device).default([]),
});
type Route = z.infer<typeof route>;

const devicesOf = (one: Route) => [one, ...one.nexthops].flatMap(({ dev }) => dev ?? []);

/** A server's routes. They show on which interface a source arrives: the one through which it is answered. */
export class Routes {
  /** The server's own addresses, without loopback. */
  readonly addresses: readonly string[];
  readonly #all: readonly Route[];
  readonly #byDevice = new Map<string, Match>();

  /** @param json the output of `ip -4 -json route show table all` */
  constructor(json: string) {
    this.#all = z.array(route).parse(JSON.parse(json || '[]'));
    const local = this.#all.filter(({ type, dst }) => type === 'local' && !dst.startsWith('127.'));
    this.addresses = local.map(({ dst }) => dst);
  }

  /** @param name of an interface; a `*` or `+` at its end stands for any end */
  arrivingOn(name: string): Match {
    const fits = (one: string) => (/[*+]$/.test(name) ? one.startsWith(name.slice(0, -1)) : one === name);
    const devices = [...new Set(this.#all.flatMap(devicesOf))].filter((one) => one !== 'lo' && fits(one));
    return anyOf(devices.map((one) => this.#byDevice.get(one) ?? this.#routedThrough(one)));
  }

  #routedThrough(name: string): Match {
    const unicast = this.#all.filter(({ type }) => type === 'unicast');
    const main = unicast.filter(({ table }) => table === 'main');
    const networks = [...new Set(main.map(({ dst }) => dst))].map((network) => ({
      sources: AddressSet.of([network]),
      devices: main.filter(({ dst }) => dst === network).flatMap(devicesOf),
    }));
    let [certain, possible] = [AddressSet.NONE, AddressSet.NONE];
    // A narrower route overrides a wider one.
    for (const { sources, devices } of networks.sort((a, b) => b.sources.size - a.sources.size)) {
      certain = devices.every((one) => one === name) ? certain.or(sources) : certain.without(sources);
      possible = devices.includes(name) ? possible.or(sources) : possible.without(sources);
    }
    // Policy routing, as VPNs use it, decides by more than the address.
    const byPolicy = unicast.filter(({ table }) => table !== 'main');
    const sourcesOf = (routes: readonly Route[]) => AddressSet.of(routes.map(({ dst }) => dst));
    const match = {
      certain: certain.without(sourcesOf(byPolicy.filter((one) => !devicesOf(one).includes(name)))),
      possible: possible.or(sourcesOf(byPolicy.filter((one) => devicesOf(one).includes(name)))),
    };
    this.#byDevice.set(name, match);
    return match;
  }
}
