import { describe, expect, test } from 'vitest';
import type { Observed } from '../../../../src/cluster/index.js';
import { plan } from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';
import { desired, desiredNode, NOW, running, withServers } from '../builders.js';

const [OLD, NEW] = [
  ['a-1', 'b-1', 'c-1'],
  ['a-2', 'b-2', 'c-2'],
];
const serverOf = (id: string) => `10.0.0.${id.charCodeAt(0)}`;

describe.each([
  { name: 'vault', version: '1.21.1' },
  { name: 'openbao', version: '2.7.2' },
] as const)('old nodes of $name that share their servers with new voters', (engine) => {
  const stepsWith = (addressOf: (id: string) => string) => {
    const six = withServers(running([...OLD, ...NEW], { release: engine, version: engine.version }), (servers) =>
      servers.map((server) => ({ ...server, address: `${serverOf(server.id)}:8211` })),
    );
    const observed: Observed = { ...six, nodes: six.nodes.map((node) => ({ ...node, host: serverOf(node.id) })) };
    const nodes = NEW.map((id) => ({ ...desiredNode(id), address: addressOf(id) }));
    return plan(desired(NEW, { engine, nodes, balancer: false }), observed, engineCapabilities(engine), NOW).steps;
  };
  const services = stepsWith((id) => `${serverOf(id)}:8220`);

  test("have the leader's checks in the first step without tolerance", () => {
    const marked = services.filter(({ step }) => 'beforeStepDownOf' in step);
    expect(marked).toMatchObject([{ step: { node: 'c-1', beforeStepDownOf: 'a-1' } }]);
    const before = services.slice(
      0,
      services.findIndex((one) => marked.includes(one)),
    );
    expect(Math.min(...before.map(({ tolerance }) => tolerance))).toBe(1);
  });

  test('wait for redirected clients only if no new node has their IP address', () => {
    const wait = expect.objectContaining({ reason: expect.stringContaining('were redirected') });
    expect(services.map(({ step }) => step)).toContainEqual({ type: 'step-down', node: 'a-1', redirectsTo: 'a-2' });
    expect(services).not.toContainEqual(wait);

    const containers = stepsWith((id) => `10.0.1.${id.charCodeAt(0)}`);
    expect(containers.map(({ step }) => step)).toContainEqual({ type: 'step-down', node: 'a-1' });
    expect(containers).toContainEqual(wait);
  });
});
