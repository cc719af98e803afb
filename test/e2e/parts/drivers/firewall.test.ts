// Compares what Quorate reads from random rulesets with what the kernel does with them, in two network namespaces.
import { execa } from 'execa';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { outcomeOf } from '../../../../src/drivers/hosted/firewall/ruleset.js';
import { readFirewall } from '../../../../src/drivers/index.js';
import { AddressSet } from '../../../../src/schema/index.js';
import { HAS_RIG } from '../../../support/stock/rig.js';

const [SERVER, CLIENT] = ['server', 'client'].map((side) => `quorate-firewall-${side}-${process.pid}`) as [
  string,
  string,
];
const OWN = '10.1.0.1';
/** The last one is behind the second interface. */
const SOURCES = ['10.1.0.2', '10.1.0.130', '10.1.1.2', '10.2.0.2'];
const PORTS = [8200, 8214, 8300];

const run = async (namespace: string, script: string) =>
  (await execa('ip', ['netns', 'exec', namespace, 'sh', '-ec', script], { stripFinalNewline: false })).stdout;

const NETWORK = `ip netns add ${SERVER}; ip netns add ${CLIENT}
for n in 1 2; do
  ip link add eth$n netns ${SERVER} address 02:00:00:00:00:0$n type veth peer name eth$n netns ${CLIENT}
  ip -n ${SERVER} address add 10.$n.0.1/16 dev eth$n
  for side in ${SERVER} ${CLIENT}; do ip -n $side link set eth$n up; done
  ip -n ${CLIENT} neighbour add ${OWN} lladdr 02:00:00:00:00:0$n dev eth$n
done
${SOURCES.map((source) => `ip -n ${CLIENT} address add ${source}/16 dev eth${source[3]}`).join('\n')}
ip -n ${CLIENT} rule add from 10.2.0.2 table 2
ip -n ${CLIENT} route add default dev eth2 table 2`;

/** As a node's table, it is not read. It redirects 8300 to 8214, and records the packets that pass all other chains. */
const WITNESS = `nft -f - <<END
table inet quorate-witness {
  set passed { type ipv4_addr . inet_service; flags dynamic; }
  chain arriving { type nat hook prerouting priority -102; tcp dport 8300 dnat ip to ${OWN}:8214; }
  chain input { type filter hook input priority 1000; meta l4proto tcp add @passed { ip saddr . ct original proto-dst } drop; }
}
END`;

/** A link between namespaces delivers the first packet before `connect` returns. */
const SEND = `python3 -c 'import socket
for source in ${JSON.stringify(SOURCES)}:
  for port in ${JSON.stringify(PORTS)}:
    s = socket.socket(); s.bind((source, 0)); s.setblocking(False); s.connect_ex(("${OWN}", port)); s.close()'`;

type Words = readonly [nft: string, iptables: string];

/** At most one of each kind is in a rule. */
const CONDITIONS: readonly (readonly Words[])[] = [
  [
    ['ip saddr 10.1.0.0/25', '-s 10.1.0.0/25'],
    ['ip saddr != 10.1.0.0/24', '! -s 10.1.0.0/24'],
    ['ip saddr 10.1.0.100-10.1.1.9', '-m iprange --src-range 10.1.0.100-10.1.1.9'],
    ['ip saddr @listed', '-s 10.1.1.2,10.2.0.0/16'],
  ],
  [
    ['tcp dport 8200', '-p tcp --dport 8200'],
    ['tcp dport != 8200', '-p tcp ! --dport 8200'],
    ['tcp dport { 22, 8210-8229 }', '-p tcp -m multiport --dports 22,8210:8229'],
    ['tcp dport > 8200', '-p tcp --dport 8201:'],
    ['udp dport != 53', '-p udp ! --dport 53'],
    ['tcp flags & (syn | ack) == syn', '-p tcp --syn'],
    ['tcp flags rst', '-p tcp --tcp-flags ALL NONE'],
    ['ip saddr . tcp dport { 10.1.0.2 . 8200, 10.2.0.2 . 8214 }', '-p icmp'],
  ],
  [
    ['iifname "eth2"', '-i eth2'],
    ['iifname != "eth*"', '! -i eth+'],
    ['iif lo', '-i lo'],
    ['ip daddr 10.1.0.1', '-d 10.1.0.1'],
  ],
  [
    ['ct state new', '-m state --state NEW'],
    ['ct state established,related', '-m conntrack --ctstate RELATED,ESTABLISHED'],
    ['ct status dnat', '-m conntrack --ctstate DNAT'],
    ['fib daddr type local counter', `-m addrtype --dst-type LOCAL -m comment --comment 'a "b" -j DROP'`],
  ],
];
const FINAL: readonly Words[] = [
  ['accept', '-j ACCEPT'],
  ['drop', '-j DROP'],
  ['return', '-j RETURN'],
  ['counter', ''],
  ['tcp dport vmap { 8200 : accept, 8214 : drop }', '-j REJECT'],
];
const BRANCHING: readonly Words[] = [
  ['jump inner', '-j inner'],
  ['goto inner', '-g inner'],
];

const rules = (verdicts: readonly Words[]) =>
  fc.array(
    fc.tuple(
      ...CONDITIONS.map((kind) => fc.option(fc.constantFrom(...kind), { freq: 2 })),
      fc.constantFrom(...verdicts),
    ),
    { maxLength: 6, size: 'max' },
  );
const rulesets = fc.record({
  policy: fc.constantFrom('accept', 'drop'),
  input: rules([...FINAL, ...BRANCHING]),
  inner: rules(FINAL),
});
type Ruleset = typeof rulesets extends fc.Arbitrary<infer T> ? T : never;

function scriptFor(tool: string, { policy, input, inner }: Ruleset): string {
  const lines = (all: Ruleset['input'], side: 0 | 1) =>
    all.map((words) => words.map((one) => one?.[side] ?? '').join(' '));
  if (tool !== 'nft') {
    const appended = (chain: string, all: Ruleset['input']) =>
      lines(all, 1).map((line) => `${tool} -A ${chain} ${line}`);
    return [
      `${tool} -N inner`,
      `${tool} -P INPUT ${policy.toUpperCase()}`,
      ...appended('inner', inner),
      ...appended('INPUT', input),
    ].join('\n');
  }
  // nft rejects a rule that reads two transport protocols.
  const valid = (all: Ruleset['input']) =>
    lines(all, 0)
      .filter((line) => !/udp.*tcp/.test(line))
      .join('\n');
  return `nft -f - <<END
table inet team {
set listed { type ipv4_addr; flags interval; elements = { 10.1.1.2, 10.2.0.0/16 } }
chain inner {\n${valid(inner)}\n}
chain input { type filter hook input priority 0; policy ${policy};\n${valid(input)}\n}
}
END`;
}

describe.runIf(HAS_RIG)('a ruleset', { timeout: 300_000 }, () => {
  beforeAll(() => execa('sh', ['-ec', NETWORK]));
  afterAll(() => Promise.all([SERVER, CLIENT].map((name) => execa('ip', ['netns', 'delete', name]))));

  test.each([
    ['nft', 25],
    ['iptables-nft', 20],
    ['iptables-legacy', 5],
  ])('of %s is predicted exactly', async (tool, numRuns) => {
    const counts = new Set<number>();
    const property = fc.asyncProperty(rulesets, async (ruleset) => {
      const reset = tool === 'iptables-legacy' ? `${tool} -F; ${tool} -X` : '';
      await run(SERVER, `nft flush ruleset\n${reset}\n${WITNESS}\n${scriptFor(tool, ruleset)}`);
      await run(CLIENT, SEND);
      const firewall = await readFirewall({ run: (_, script) => run(SERVER, script) });
      const passed = (await run(SERVER, 'nft list set inet quorate-witness passed')).match(/[\d.]+ \. \d+/g) ?? [];
      const predicted = PORTS.flatMap((port) => {
        const sent = { port, originalPort: port, destinations: [OWN] };
        const { accepted, refused } = outcomeOf(
          firewall.ruleset,
          sent,
          port === 8300 ? { ...sent, port: 8214 } : undefined,
        );
        expect(accepted.and(refused).networks).toEqual([]);
        return SOURCES.filter((source) => !AddressSet.of([source]).and(accepted).isEmpty).map(
          (one) => `${one} . ${port}`,
        );
      });
      expect(predicted.sort()).toEqual([...passed].sort());
      counts.add(passed.length);
    });
    await fc.assert(property, { seed: 89, numRuns, endOnFailure: true });
    expect(counts.size).toBeGreaterThan(1);
  });

  test("with only a node's table is open", async () => {
    const table = 'table inet quorate-node { flags owner; chain input { type filter hook input priority 0; drop; }; }';
    const owner = execa('ip', ['netns', 'exec', SERVER, 'nft', '--interactive']);
    owner.stdin.write(`flush ruleset\n${table}\n`);
    await run(SERVER, 'iptables-legacy -F; iptables-legacy -P INPUT ACCEPT');
    await expect.poll(() => run(SERVER, 'nft list tables'), { timeout: 30_000 }).toBe('table inet quorate-node\n');
    const { ruleset } = await readFirewall({ run: (_, script) => run(SERVER, script) }).finally(() =>
      owner.stdin.end(),
    );
    await owner;
    const { refused } = outcomeOf(ruleset, { port: 8200, originalPort: 8200, destinations: [OWN] });
    expect(refused.networks).toEqual([]);
  });
});
