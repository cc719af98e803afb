// A cluster among the resources of a user's app.
import assert from 'node:assert/strict';
import { Route } from '@cdktf/provider-aws/lib/route/index.js';
import { Route53ZoneAssociation } from '@cdktf/provider-aws/lib/route53-zone-association/index.js';
import { SecurityGroup } from '@cdktf/provider-aws/lib/security-group/index.js';
import { Vpc } from '@cdktf/provider-aws/lib/vpc/index.js';
import { VpcPeeringConnection } from '@cdktf/provider-aws/lib/vpc-peering-connection/index.js';
import { Fn, ref, TerraformHclModule, TerraformResource, TerraformStack, Testing, Token } from 'cdktf';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Custody, Engine, HaCluster, Peer, Platform, Snapshots } from '../../../src/constructs/index.js';
import { needsOf } from '../../../src/platforms/aws/permissions/permissions.js';
import { CLOUDS } from '../../support/clouds/stacks.js';
import { replaceAssets } from '../../support/image/assets.js';
import { blocksOf } from '../../support/manual/pages.js';
import { runs } from '../../support/property/arbitraries.js';
import { assets, RECIPIENTS, removeAssets, type Synthesised, synthesise } from '../../support/stacks/synth.js';

const dir = replaceAssets();
beforeAll(() => {
  dir.assets = assets();
});
afterAll(() => removeAssets(dir.assets));

const operators = ['10.1.0.0/24'];
const [azure, google] = CLOUDS;
const PLATFORMS = {
  aws: (more = {}) =>
    Platform.aws({
      region: 'eu-west-1',
      operators,
      auditDays: 30,
      outboundHttps: true,
      instanceConnect: true,
      ...more,
    }),
  azure: (more = {}) => Platform.azure({ ...azure.location, operators, ...more }),
  google: (more = {}) => Platform.google({ ...google.location, operators, ...more }),
};

function appWith(
  platform: (stack: TerraformStack) => Platform,
  add = (_: HaCluster, __: TerraformStack): unknown => null,
) {
  return synthesise(dir.assets, (app) => {
    const stack = new TerraformStack(app, 'prod');
    const vault = new HaCluster(stack, 'vault', {
      engine: Engine.vault('1.21.4'),
      platform: platform(stack),
      custody: Custody.pgp({ recipients: RECIPIENTS, threshold: 2 }),
      snapshots: Snapshots.every('1h'),
    });
    add(vault, stack);
    return stack;
  });
}

const byAddress = ({ blocks }: Synthesised) =>
  Object.fromEntries(blocks.map(({ address, values }) => [address, values]));
const differences = (one: Synthesised, other: Synthesised) => {
  const [before, after] = [byAddress(one), byAddress(other)];
  return Object.keys({ ...before, ...after }).filter(
    (key) => JSON.stringify(before[key]) !== JSON.stringify(after[key]),
  );
};

describe.each(Object.entries(PLATFORMS))('a cluster on %s', (_, platform) => {
  let alone: Synthesised;
  let ours: { type: string; id: string }[];
  const declare = (stack: TerraformStack, type: string, id: string) =>
    new TerraformResource(stack, `${type}-${id}`, { terraformResourceType: type }).overrideLogicalId(id);

  beforeAll(() => {
    alone = appWith(() => platform());
    const shared = alone.blocks.filter(({ type }) => !type.startsWith('quorate_'));
    ours = shared.map(({ type, address }) => ({ type, id: address.slice(`${type}.quorate_`.length) }));
  });

  test("keeps its resources, and the user's, whichever of its ids they have", () => {
    expect(ours.length).toBeGreaterThan(20);
    const property = fc.property(fc.subarray(ours, { minLength: 1 }), (taken) => {
      const both = appWith(
        () => platform(),
        (__, stack) => taken.map(({ type, id }) => declare(stack, type, id)),
      );
      const theirs = taken.map(({ type, id }) => `${type}.${id}`);
      const changed = differences(alone, both).filter((address) => address !== 'quorate_preflight.preflight');
      expect(changed.sort()).toEqual(theirs.toSorted());
      // Terraform rejects a move from an address that is declared.
      const moved: { from: string }[] = JSON.parse(both.text).moved ?? [];
      expect(moved.filter(({ from }) => theirs.includes(from))).toEqual([]);
    });
    fc.assert(property, { numRuns: runs(4), seed: 115, examples: [[ours]] });
  });

  test('moves every resource of an earlier state, and reports a former address that the user has taken', () => {
    const { moved } = JSON.parse(alone.text);
    expect(moved.map(({ to }: { to: string }) => to).sort()).toEqual(
      ours.map(({ type, id }) => `${type}.quorate_${id}`).sort(),
    );
    const [type = '', id = ''] = moved[0].from.split('.');
    const both = appWith(
      () => platform(),
      (__, stack) => declare(stack, type, id),
    );
    expect(byAddress(both)['quorate_preflight.preflight']).toMatchObject({ taken_addresses: [moved[0].from] });
  });

  test('rejects a resource with one of its own addresses, which CDKTF would merge', () => {
    const [{ type, id } = expect.unreachable()] = ours;
    const clash = (__: HaCluster, stack: TerraformStack) => declare(stack, type, `quorate_${id}`);
    expect(() => appWith(() => platform(), clash)).toThrow('give yours another id');
  });

  test('changes only rules and filters for other clients and operators', () => {
    const changed = appWith(() => platform({ clients: ['10.2.0.0/16'], operators: [...operators, '10.3.0.0/24'] }));
    const inPlace = /_rule\.|^google_compute_firewall\.|^quorate_(member|stock_machine)\.|^aws_instance\./;
    expect(differences(alone, changed)).not.toEqual([]);
    // What waits for the operators' rules lists one more.
    const values = (stack: Synthesised, address: string) => ({ ...byAddress(stack)[address], depends_on: null });
    for (const address of differences(alone, changed).filter((one) => !inPlace.test(one)))
      expect(values(changed, address), address).toEqual(values(alone, address));
    expect(JSON.parse(changed.text).locals).toEqual(JSON.parse(alone.text).locals);
  });
});

describe('a cluster on AWS', () => {
  const clientsOf = ({ blocks }: Synthesised) =>
    blocks
      .filter(({ address }) => address.includes('.quorate_clients_redirected_'))
      .map(({ values }) => values['cidr_ipv4'] ?? values['referenced_security_group_id'] ?? values['prefix_list_id'])
      .sort();

  test('admits its VPC until the stack names a client', () => {
    expect(clientsOf(appWith(() => PLATFORMS.aws()))).toEqual(['10.1.0.0/24', '10.20.0.0/20']);
    const named = appWith(
      () => PLATFORMS.aws(),
      ({ connections }, stack) => {
        const group = new SecurityGroup(stack, 'shop');
        connections.allowFrom(group, 'pl-1', '10.2.0.0/16');
        connections.allowFrom(Peer.securityGroup(group.id));
      },
    );
    expect(clientsOf(named)).toEqual(['${aws_security_group.shop.id}', '10.1.0.0/24', '10.2.0.0/16', 'pl-1']);
  });

  test("takes a module's VPC, looks up the rest, and prints permissions for it", () => {
    const stack = appWith((scope) => {
      const vpc = new TerraformHclModule(scope, 'vpc', { source: 'terraform-aws-modules/vpc/aws' });
      return PLATFORMS.aws({
        vpc: { vpcId: vpc.getString('vpc_id'), subnetIds: Token.asList(vpc.get('private_subnets')) },
      });
    });
    expect(byAddress(stack)['aws_lb.quorate_balancer']?.['subnets']).toEqual(
      [0, 1, 2].map((index) => `\${element(module.vpc.private_subnets, ${index})}`),
    );
    expect(stack.blocks.filter(({ type }) => /^aws_(vpc|subnet|route_table|nat_gateway)$/.test(type))).toEqual([]);
    expect(byAddress(stack)['aws_vpc_endpoint.quorate_s3']?.['route_table_ids']).toMatch(
      /^\$\{distinct\(\[try\(element\(data/,
    );
    expect(JSON.parse(stack.text).data.aws_route_tables.quorate_private_1.depends_on).toEqual(['module.vpc']);
    const { permissions, unknown } = needsOf('prod', JSON.parse(stack.text), undefined);
    const given = permissions.deployer.flatMap(({ Statement }) => Statement).find(({ Sid }) => Sid === 'GivenNetwork');
    expect([unknown, String(given?.Resource)]).toEqual([
      [],
      expect.stringMatching(/route-table\/\*.*subnet\/\*.*vpc\/\*|vpc\/\*.*subnet\/\*.*route-table\/\*/),
    ]);
  });

  test("has a record in the user's zone, and no zone of its own", () => {
    const stack = byAddress(appWith(() => PLATFORMS.aws({ dnsName: 'vault.example.com', dnsZoneId: 'Z1' })));
    expect(stack['aws_route53_record.quorate_cluster']).toMatchObject({ zone_id: 'Z1', name: 'vault.example.com' });
    expect(stack).not.toHaveProperty(['aws_route53_zone.quorate_cluster']);
  });

  test('names the endpoints of China, and asks for a base image there', () => {
    const region = 'cn-north-1';
    const services = appWith(() => PLATFORMS.aws({ region })).blocks.flatMap(
      ({ values }) => values['service_name'] ?? [],
    );
    expect(services).toEqual(expect.arrayContaining([`cn.com.amazonaws.${region}.sts`, `com.amazonaws.${region}.kms`]));
    expect(() => PLATFORMS.aws({ region, builder: {} })).toThrow('baseImageId');
  });

  test('uses the partition of its region, and a role with a path', () => {
    const breakGlassRole = 'aws-reserved/sso.amazonaws.com/AWSReservedSSO_Keys_*';
    const { text } = appWith(() => PLATFORMS.aws({ region: 'us-gov-west-1', breakGlassRole }));
    expect(text).toMatch(/arn:aws-us-gov:iam::[^"]+:role\/aws-reserved\/sso.amazonaws.com\/AWSReservedSSO_Keys_\*/);
    expect(text + JSON.stringify(needsOf('prod', JSON.parse(text), undefined))).not.toContain('arn:aws:');
  });
});

test.each([
  ['aws', 'sealKey', 'aws_kms_key'],
  ['azure', 'keyVault', 'azurerm_key_vault'],
  ['google', 'sealKey', 'google_kms_crypto_key'],
] as const)(
  'an override on the handle %s.%s reaches the seal key, and other platforms have no such handle',
  (name, key, type) => {
    const stack = appWith(
      () => PLATFORMS[name](),
      (vault) => {
        (vault[name] as never as Record<string, TerraformResource>)[key]?.addOverride('marked', true);
        expect(() => vault[name === 'aws' ? 'azure' : 'aws']).toThrow(/needs Platform\./);
      },
    );
    expect(stack.blocks.filter(({ values }) => values['marked']).map(({ address }) => address)).toEqual([
      `${type}.quorate_seal`,
    ]);
  },
);

test("the guide's peering, override and unit test work as written", () => {
  const [, , , peering, override, check] = blocksOf('guides/own-app', 'ts');
  const bindings = { Route, Route53ZoneAssociation, VpcPeeringConnection, Fn, Token, Testing, ref, assert };
  const stack = appWith(
    () => PLATFORMS.aws(),
    (vault, scope) => {
      const other = new Vpc(scope, 'other', { cidrBlock: '10.30.0.0/16' });
      const names = { ...bindings, vault, other, stack: scope };
      new Function(...Object.keys(names), [peering, override, check].join('\n'))(...Object.values(names));
    },
  );
  // With NAT, each zone has a table of its own.
  const tables = /^\$\{length\(tolist\(\[([\w.]+(, )?){4}\]\)\)\}$/;
  expect(byAddress(stack)).toMatchObject({
    'aws_route.back': { count: expect.stringMatching(tables), route_table_id: expect.stringContaining('count.index') },
    'aws_lb.quorate_balancer': { access_logs: { enabled: true } },
    'aws_vpc_security_group_ingress_rule.quorate_clients_aws_vpc_other_cidr_block': {
      cidr_ipv4: '${aws_vpc.other.cidr_block}',
    },
  });
});
