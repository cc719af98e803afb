import { describe, expect, it } from 'vitest';
import type { SyntheticChange } from '../../../support/review/plans.js';
import { codes, create, destroy, reviewSynthetic, update } from '../../../support/review/review.js';

const same = (address: string, values: unknown): SyntheticChange => ({
  address,
  actions: ['no-op'],
  before: values,
  after: values,
});

const azure = (access: string, port: string, priority: number, more: object = {}) => ({
  network_security_group_name: 'edge',
  name: `${access}-${port}`.toLowerCase(),
  direction: 'Inbound',
  access,
  priority,
  protocol: 'Tcp',
  source_address_prefix: '*',
  source_port_range: '*',
  destination_port_range: port,
  destination_address_prefix: '*',
  ...more,
});
const google = (action: 'allow' | 'deny', priority: number, more: object = {}) => ({
  name: `${action}-ssh`,
  network: 'main',
  direction: 'INGRESS',
  source_ranges: ['0.0.0.0/0'],
  [action]: [{ protocol: 'tcp', ports: ['22'] }],
  priority,
  ...more,
});
const acl = (action: string, rule_no: number, port: number) => ({
  action,
  rule_no,
  protocol: port === 0 ? '-1' : '6',
  from_port: port,
  to_port: port,
  cidr_block: '0.0.0.0/0',
});

/** Existing firewalls that let anybody in to something new, because of what else is in them. */
const OPENED: readonly [string, string, readonly SyntheticChange[]][] = [
  [
    'a separate rule that denies comes behind one that stays',
    'deny-22 denied so far',
    [
      update('azurerm_network_security_rule.deny', azure('Deny', '22', 100), azure('Deny', '22', 300)),
      same('azurerm_network_security_rule.all', azure('Allow', '*', 200)),
    ],
  ],
  [
    'a separate rule that allows comes before one that stays',
    'ingress tcp 22 from *',
    [
      update('azurerm_network_security_rule.ssh', azure('Allow', '22', 200), azure('Allow', '22', 50)),
      same('azurerm_network_security_rule.deny', azure('Deny', '*', 100)),
    ],
  ],
  [
    'the rule that denied is destroyed',
    'deny-ssh denied so far',
    [
      destroy('google_compute_firewall.deny', google('deny', 10)),
      same('google_compute_firewall.all', google('allow', 1000, { allow: [{ protocol: 'all' }] })),
    ],
  ],
  [
    'a rule reaches the machines of more accounts',
    'so far only for a@p',
    [
      update(
        'google_compute_firewall.a',
        google('allow', 1000, { target_service_accounts: ['a@p'] }),
        google('allow', 1000, { target_service_accounts: ['b@p', 'a@p'] }),
      ),
    ],
  ],
  [
    'a rule reaches a wider range',
    'so far only for 10.0.0.0/24',
    [
      update(
        'azurerm_network_security_rule.ssh',
        azure('Allow', '22', 100, { destination_address_prefix: '10.0.0.0/24' }),
        azure('Allow', '22', 100, { destination_address_prefix: 'VirtualNetwork' }),
      ),
    ],
  ],
  [
    'a port is forwarded to another machine',
    'ingress tcp 22 from * to 10.0.0.9:22',
    [
      update(
        'azurerm_firewall_nat_rule_collection.a',
        { rule: [{ ...azure('Allow', '22', 1), translated_address: '10.0.0.4', translated_port: '22' }] },
        { rule: [{ ...azure('Allow', '22', 1), translated_address: '10.0.0.9', translated_port: '22' }] },
      ),
    ],
  ],
  [
    'a rule that denies names other ports',
    'ingress tcp 22 from *, which deny-22 denied so far',
    [
      update(
        'azurerm_network_security_group.a',
        { security_rule: [azure('Allow', '*', 200), azure('Deny', '22', 100)] },
        { security_rule: [azure('Allow', '*', 200), azure('Deny', '2222', 100)] },
      ),
    ],
  ],
];

describe('anybody is let in', () => {
  it.each(OPENED)('when %s', (_name, evidence, changes) => {
    const { findings } = reviewSynthetic(changes);
    expect(findings.map(({ code, address }) => [code, address])).toEqual([['QRV-NET-WORLD', changes[0]?.address]]);
    expect(findings[0]?.detail).toContain(evidence);
  });

  const ssh = { protocol: 'tcp', port: '22' };
  const everybody = ['0.0.0.0/0', '::/0'];
  it.each<[string, object]>([
    ['hcloud_firewall', { rule: [{ ...ssh, direction: 'in', source_ips: everybody }] }],
    ['digitalocean_firewall', { inbound_rule: [{ protocol: 'tcp', port_range: '22', source_addresses: everybody }] }],
    ['linode_firewall', { inbound: [{ action: 'ACCEPT', protocol: 'TCP', ports: '443, 22', ipv4: ['0.0.0.0/0'] }] }],
    ['scaleway_instance_security_group', { inbound_rule: [{ action: 'accept', protocol: 'TCP', port: 22 }] }],
    ['yandex_vpc_security_group', { ingress: [{ protocol: 'TCP', port: 22, v4_cidr_blocks: ['0.0.0.0/0'] }] }],
    [
      'exoscale_security_group_rule',
      { type: 'INGRESS', protocol: 'TCP', cidr: '0.0.0.0/0', start_port: 22, end_port: 22 },
    ],
    [
      'openstack_networking_secgroup_rule_v2',
      { direction: 'ingress', protocol: 'tcp', port_range_min: 22, port_range_max: 22, remote_ip_prefix: '' },
    ],
    [
      'ibm_is_security_group_rule',
      { direction: 'inbound', remote: '0.0.0.0/0', tcp: [{ port_min: 22, port_max: 22 }] },
    ],
    [
      'alicloud_security_group_rule',
      { type: 'ingress', ip_protocol: 'tcp', policy: 'accept', port_range: '22/22', cidr_ip: '0.0.0.0/0' },
    ],
    ['vultr_firewall_rule', { protocol: 'tcp', subnet: '0.0.0.0', subnet_size: 0, port: '22' }],
    [
      'oci_core_security_list',
      {
        ingress_security_rules: [
          { protocol: '6', source: '0.0.0.0/0', tcp_options: [{ min: 22, max: 22, source_port_range: [] }] },
        ],
      },
    ],
    [
      'oci_core_network_security_group_security_rule',
      {
        direction: 'INGRESS',
        protocol: '6',
        source: '0.0.0.0/0',
        tcp_options: [{ destination_port_range: [{ min: 22, max: 22 }] }],
      },
    ],
    [
      'aws_lightsail_instance_public_ports',
      { port_info: [{ protocol: 'tcp', from_port: 22, to_port: 22, cidrs: ['0.0.0.0/0'] }] },
    ],
  ])('by %s', (type, values) => {
    const { findings } = reviewSynthetic([create(`${type}.a`, values)]);
    expect(findings.map(({ code, title }) => `${code} ${title}`)).toEqual([
      expect.stringMatching(/^QRV-NET-WORLD anybody on the internet is let in: .*SSH \(\w+ 22\)/),
    ]);
  });
});

describe('nobody new is let in', () => {
  it.each<[string, readonly SyntheticChange[]]>([
    [
      'when an earlier rule denies it',
      [
        create('azurerm_network_security_rule.ssh', azure('Allow', '22', 200)),
        same('azurerm_network_security_rule.deny', azure('Deny', '*', 100)),
      ],
    ],
    [
      'when the order changes of rules that do not touch',
      [
        update(
          'azurerm_network_security_group.a',
          { security_rule: [azure('Allow', '443', 100), azure('Deny', '22', 110)] },
          { security_rule: [azure('Allow', '443', 210), azure('Deny', '22', 200)] },
        ),
      ],
    ],
    [
      'by a new network ACL, which lets everything through by itself',
      [create('aws_network_acl.a', { ingress: [acl('allow', 100, 0)] })],
    ],
  ])('%s', (_name, changes) => {
    expect(reviewSynthetic(changes).findings).toEqual([]);
  });

  it('but more gets to the security groups when a network ACL denies SSH later', () => {
    const found = reviewSynthetic([
      update(
        'aws_network_acl.a',
        { ingress: [acl('deny', 90, 22), acl('allow', 100, 0)] },
        { ingress: [acl('allow', 100, 0), acl('deny', 110, 22)] },
      ),
    ]);
    expect(codes(found)).toEqual(['QRV-NET-WIDENED']);
  });
});
