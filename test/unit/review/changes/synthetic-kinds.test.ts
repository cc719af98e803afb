import { describe, expect, it } from 'vitest';
import { renderMarkdown } from '../../../../src/review/render/markdown/render.js';
import { change, type SyntheticChange } from '../../../support/review/plans.js';
import { reviewSynthetic, update } from '../../../support/review/review.js';

/** Built-in resources cannot produce these plans. They are written by hand after the documentation of the format. */
describe('kinds of change beyond the built-in resources', () => {
  it('a replacement that leaves the old object behind is no destruction', () => {
    const review = reviewSynthetic([
      { address: 'a.b', actions: ['create', 'forget'], before: { x: 1 }, after: { x: 2 } },
    ]);
    expect(review.changes[0]).toMatchObject({ kind: 'replace', order: 'create-and-forget' });
    expect(review.counts).toMatchObject({ create: 1, destroy: 0, forget: 1 });
  });

  it('a replacement with an unchanged value says that the provider forces it', () => {
    const review = reviewSynthetic([
      {
        address: 'a.b',
        actions: ['delete', 'create'],
        before: { x: 1, y: 1 },
        after: { x: 1, y: 2 },
        replacePaths: [['x']],
      },
    ]);
    const forced = review.changes[0]?.attributes.find(({ path }) => path === 'x');
    expect(forced).toMatchObject({ action: 'same', replaces: true, before: '1', after: '1' });
  });

  it('an import by identity needs no id', () => {
    const raw = change(update('a.b', { x: 1 }, { x: 1 }));
    const plan = {
      ...raw,
      change: { ...raw.change, actions: ['no-op'], importing: { identity: { account: '1', name: 'n' } } },
    };
    const review = reviewSynthetic([], {}, { resource_changes: [plan] });
    expect(review.changes[0]).toMatchObject({ kind: 'import', importing: 'identity account "1", name "n"' });
  });

  it('an unknown action is shown as a change, never dropped', () => {
    expect(reviewSynthetic([{ address: 'a.b', actions: ['transmute'], before: {}, after: {} }]).changes[0]?.kind).toBe(
      'update',
    );
  });

  it('a cluster that forgot the steps of its last deploy is no drift', () => {
    const driftOf = (before: object, after: object) => {
      const address = 'quorate_cluster.cluster';
      const stays: SyntheticChange = { address, actions: ['no-op'], before: after, after };
      const drifted = change({ ...stays, actions: ['update'], before });
      return reviewSynthetic([stays], {}, { resource_drift: [drifted] }).drift;
    };
    const [steps, none] = [{ membership_plan: [{ step: 'open a' }] }, { membership_plan: null }];
    expect(driftOf(steps, none)).toEqual([]);
    expect(driftOf({ ...steps, converged: true }, { ...none, converged: false })).toHaveLength(1);
  });

  it('the rules that a security group has from their own resources are no drift, but any other rule is', () => {
    const port = { from_port: 8200, to_port: 8200 };
    const resources = [{ cidr_ipv4: '10.0.0.0/8' }, { referenced_security_group_id: 'sg-1' }].map((peer, index) => {
      const values = { security_group_id: 'sg-1', ip_protocol: 'tcp', ...port, ...peer };
      const address = `aws_vpc_security_group_ingress_rule.rule${index}`;
      return { address, actions: ['no-op'], before: values, after: values } as SyntheticChange;
    });
    const driftOf = (id: string, ...cidr_blocks: string[]) => {
      const ingress = [{ protocol: 'tcp', ...port, cidr_blocks, self: true }];
      const drifted = change(update('aws_security_group.nodes', { id, ingress: [] }, { id, ingress }));
      return reviewSynthetic(resources, {}, { resource_drift: [drifted] }).drift;
    };
    expect(driftOf('sg-1', '10.0.0.0/8')).toEqual([]);
    expect(driftOf('sg-1', '10.0.0.0/8', '0.0.0.0/0')).toHaveLength(1);
    expect(driftOf('sg-2', '10.0.0.0/8')).toHaveLength(1);
  });

  it('a rule resource that somebody deleted is drift, once', () => {
    const address = 'aws_vpc_security_group_ingress_rule.clients';
    const port = { from_port: 8200, to_port: 8200 };
    const values = { security_group_id: 'sg-1', ip_protocol: 'tcp', ...port, cidr_ipv4: '10.0.0.0/8' };
    const other = { ...values, cidr_ipv4: '10.1.0.0/16' };
    const group = (...cidr_blocks: string[]) => ({ id: 'sg-1', ingress: [{ protocol: 'tcp', ...port, cidr_blocks }] });
    const resource_drift = [
      change({ address, actions: ['delete'], before: values, after: null }),
      change(update('aws_security_group.nodes', group('10.0.0.0/8', '10.1.0.0/16'), group('10.1.0.0/16'))),
    ];
    const changes: SyntheticChange[] = [
      { address, actions: ['create'], before: null, after: values },
      { address: `${address}_too`, actions: ['no-op'], before: other, after: other },
    ];
    expect(reviewSynthetic(changes, {}, { resource_drift }).drift.map((one) => one.address)).toEqual([address]);
  });

  it('the loss of a rule that denied is drift, also in a network ACL with rule resources', () => {
    const values = { network_acl_id: 'acl-1', rule_number: 200, rule_action: 'allow', cidr_block: '0.0.0.0/0' };
    const resource: SyntheticChange = {
      address: 'aws_network_acl_rule.all',
      actions: ['no-op'],
      before: values,
      after: values,
    };
    const driftOf = (action: string) => {
      const ingress = [{ rule_no: 100, action, cidr_block: '10.9.0.0/16' }];
      const drifted = change(update('aws_network_acl.nodes', { id: 'acl-1', ingress }, { id: 'acl-1', ingress: [] }));
      return reviewSynthetic([resource], {}, { resource_drift: [drifted] }).drift;
    };
    expect(driftOf('deny')).toHaveLength(1);
    expect(driftOf('allow')).toEqual([]);
  });

  it('drift is shown when something depends on it, and counted otherwise', () => {
    const drifted = (address: string, name: string) => change(update(address, { [name]: 1 }, { [name]: 2 }));
    const review = reviewSynthetic(
      // Without any object, this would be a plan made with -refresh-only.
      [{ address: 'a.seen', actions: ['no-op'], before: { x: 2 }, after: { x: 2 } }],
      {},
      {
        resource_drift: [
          drifted('a.seen', 'x'),
          drifted('a.unseen', 'x'),
          drifted('a.whole', 'x'),
          drifted('a.elsewhere', 'x'),
        ],
        relevant_attributes: [
          { resource: 'a.seen', attribute: ['x', 0] },
          { resource: 'a.whole', attribute: [] },
          { resource: 'a.elsewhere', attribute: ['y'] },
        ],
      },
    );
    expect(review.drift.map(({ address }) => address)).toEqual(['a.seen', 'a.whole']);
    expect(review.irrelevant_drift).toBe(2);
  });

  it('deferred changes and actions count even if no resource changes', () => {
    const deferred = reviewSynthetic(
      [],
      {},
      {
        complete: false,
        deferred_changes: [
          { reason: 'provider_config_unknown', resource_change: change(update('a.b', { x: 1 }, { x: 2 })) },
        ],
      },
    );
    expect(deferred.decision).toBe('unclear');
    expect(deferred.deferred[0]).toMatchObject({ reason: 'provider config unknown' });
    const action = reviewSynthetic(
      [],
      {},
      {
        action_invocations: [
          {
            address: 'action.aws_lambda_invoke.a',
            type: 'aws_lambda_invoke',
            config_values: { name: 'f' },
            lifecycle_action_trigger: { triggering_resource_address: 'a.b', action_trigger_event: 'AfterCreate' },
          },
        ],
      },
    );
    expect(action).toMatchObject({ decision: 'approval', counts: { actions: 1 } });
    expect(action.actions[0]?.trigger).toBe('AfterCreate of a.b');
  });

  it('changes that would be most costly to overlook come first', () => {
    const imported = change(update('x.import', { a: 1 }, { a: 1 }));
    const moved = change(update('x.move', { a: 1 }, { a: 1 }));
    const changes = [
      change({ address: 'x.read', actions: ['read'], after: { a: 1 } }),
      { ...moved, previous_address: 'x.old', change: { ...moved.change, actions: ['no-op'] } },
      { ...imported, change: { ...imported.change, actions: ['no-op'], importing: { id: '1' } } },
      change({ address: 'x.create', actions: ['create'], after: { a: 1 } }),
      change({ address: 'x.update', actions: ['update'], before: { a: 1 }, after: { a: 2 } }),
      change({ address: 'x.deposed', actions: ['delete'], before: { a: 1 }, deposed: '12345678' }),
      change({ address: 'x.forget', actions: ['forget'], before: { a: 1 } }),
      change({ address: 'x.delete', actions: ['delete'], before: { a: 1 } }),
      change({ address: 'x.replace', actions: ['create', 'delete'], before: { a: 1 }, after: { a: 2 } }),
      change({ address: 'aws_kms_key.seal', actions: ['delete'], before: { a: 1 } }),
    ];
    expect(reviewSynthetic([], {}, { resource_changes: changes }).changes.map(({ address }) => address)).toEqual([
      'aws_kms_key.seal',
      'x.replace',
      'x.delete',
      'x.forget',
      'x.deposed',
      'x.update',
      'x.create',
      'x.import',
      'x.move',
      'x.read',
    ]);
  });

  it('drift, deferred changes, actions, outputs and checks follow the changes, in this order', () => {
    const markdown = renderMarkdown(
      reviewSynthetic(
        [update('a.changed', { x: 1 }, { x: 2 })],
        {},
        {
          resource_drift: [change(update('a.drifted', { x: 1 }, { x: 2 }))],
          deferred_changes: [{ reason: 'deferred_prereq', resource_change: change(update('a.later', {}, { x: 2 })) }],
          action_invocations: [{ address: 'action.a.run', type: 'a' }],
          output_changes: { shown: { actions: ['create'], before: null, after: 1 } },
          checks: [{ address: { to_display: 'check.c' }, status: 'pass', instances: [] }],
        },
      ),
    );
    const behind = markdown.slice(markdown.indexOf('#### Changes'));
    const indexes = ['a.changed', 'a.drifted', 'a.later', 'action.a.run', '`shown`', 'check.c'].map((text) =>
      behind.indexOf(text),
    );
    expect(indexes.every((index) => index > 0)).toBe(true);
    expect([...indexes].sort((a, b) => a - b)).toEqual(indexes);
  });

  it('a plan of OpenTofu, which only says whether planning failed, counts as complete', () => {
    const review = reviewSynthetic(
      [update('a.b', { x: 1 }, { x: 2 })],
      {},
      {
        terraform_version: '1.12.6',
        applyable: undefined,
        complete: undefined,
      },
    );
    expect(review.plan).toMatchObject({ tool: 'opentofu', applyable: null, complete: null, errored: false });
    expect(review.decision).toBe('changes');
  });
});
