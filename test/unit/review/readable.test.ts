import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parsePlan } from '../../../src/review/plan/parse.js';
import { render } from '../../../src/review/render/index.js';
import { reviewPlan } from '../../../src/review/review.js';
import { readableText } from '../../support/review/gfm.js';
import { create, destroy, NOW, reviewSynthetic, update } from '../../support/review/review.js';

const DIR = join(import.meta.dirname, '../../support/review/fixtures/misjudged');

const misjudged = (name: string) =>
  reviewPlan(parsePlan(readFileSync(join(DIR, `${name}.json`), 'utf8')), { now: NOW });

describe('a report says what a thing is', () => {
  it('names a role assignment that is destroyed by who had which role on what', async () => {
    const review = misjudged('destroyed-without-name');
    const said = /Owner for 77777777-aaaa-bbbb-cccc-888888888888 on subscription 0a0a0a0a-1111-2222-3333-444444444444/;
    expect(await render(review, 'terminal')).toMatch(said);
    expect(readableText(await render(review, 'markdown'))).toMatch(said);
    expect(await render(review, 'html')).toMatch(said);
  });

  it('calls only that protected what refuses its deletion', async () => {
    const page = await render(misjudged('unprotected-called-protected'), 'html');
    expect(page).toContain('<span class="flag">holds data</span>');
    const guarded = destroy('aws_db_instance.a', { deletion_protection: true });
    expect(await render(reviewSynthetic([guarded]), 'html')).toContain('<span class="flag">protected</span>');
    const key = destroy('aws_kms_key.a', { description: 'x' });
    expect(await render(reviewSynthetic([key]), 'html')).toContain('<span class="flag">holds a key</span>');
  });

  it('never counts attributes that stay the same among those that are not listed', async () => {
    const review = misjudged('unchanged-called-not-listed');
    for (const format of ['terminal', 'markdown', 'html'] as const)
      expect(await render(review, format)).not.toContain('not listed');
    expect(await render(review, 'markdown')).toContain('<summary>50 unchanged</summary>');
    const large = (value: number) =>
      Object.fromEntries(Array.from({ length: 210 }, (_, index) => [`a${index}`, value]));
    const many = reviewSynthetic([update('a.b', large(1), large(2))]);
    expect(await render(many, 'terminal')).toContain('not listed: 10 more attributes');
  });

  it.each([
    [
      'azurerm_storage_account.a',
      { name: 'stlogs', resource_group_name: 'rg-shop', location: 'eastus' },
      'stlogs in rg-shop, eastus',
    ],
    ['aws_instance.a', { tags: { Name: 'bastion' }, availability_zone: 'eu-west-1a' }, 'bastion in eu-west-1a'],
    ['kubernetes_deployment.a', { metadata: [{ name: 'web', namespace: 'shop' }] }, 'web in shop'],
    ['google_compute_disk.a', { name: 'data', zone: 'projects/p/zones/europe-west1-b' }, 'data in europe-west1-b'],
    [
      'aws_security_group_rule.a',
      { type: 'ingress', protocol: 'tcp', from_port: 22, to_port: 22, cidr_blocks: ['10.0.0.0/8'] },
      'ingress tcp 22 from 10.0.0.0/8',
    ],
    ['aws_sns_topic.alerts', { name: 'alerts' }, undefined],
    ['aws_iam_user.a', { name: 'hvs.canaryToken0123' }, '(masked)'],
  ])('heads %s by its name, group and region', (address, values, subject) => {
    expect(reviewSynthetic([create(address, values)]).changes[0]?.subject).toBe(subject);
  });

  it('calls people and groups by the names that the plan has for their ids', () => {
    const id = '11111111-aaaa-bbbb-cccc-222222222222';
    const scope = '/subscriptions/0a0a/resourceGroups/rg-shop';
    const review = reviewSynthetic([
      update(
        'azuread_user.jane',
        { object_id: id, display_name: 'Jane Doe' },
        { object_id: id, display_name: 'Jane Doe', city: 'x' },
      ),
      create('azurerm_role_assignment.a', { role_definition_name: 'Reader', principal_id: id, scope }),
    ]);
    expect(review.changes.map(({ subject }) => subject)).toContain('Reader for Jane Doe on resource group rg-shop');
  });

  it('writes nested blocks as lines, without what is not set, and masked like the whole', async () => {
    const site_config = [
      {
        http2: true,
        cors: [],
        ip: null,
        auth: { client_secret: 'k3-Lvv92-aalqp', mode: 'strict', issuer: 'https://login.example' },
      },
    ];
    const review = reviewSynthetic([create('azurerm_app_service.a', { site_config })]);
    const report = await render(review, 'terminal');
    expect(report).toMatch(
      /\+ site_config:\n\s+\+ {3}- http2: true\n\s+\+ {5}auth:\n\s+\+ {7}client_secret: \(sensitive value\)\n\s+\+ {7}mode: "strict"/,
    );
    expect(JSON.stringify(review)).not.toContain('k3-Lvv92');
  });

  it('leaves out what is not set from a block with a single option', async () => {
    const unset = Object.fromEntries(Array.from({ length: 14 }, (_, index) => [`option_${index}`, null]));
    const review = reviewSynthetic([update('a.b', { options: null }, { options: { ...unset, log_level: 'debug' } })]);
    const report = await render(review, 'terminal');
    expect(report).toMatch(/\+ options:\n\s+\+ {3}log_level: "debug"/);
    expect(report).not.toContain('option_0');
  });

  it('groups many changes by module, and counts them by type', async () => {
    const of = (module: string, count: number) =>
      Array.from({ length: count }, (_, index) =>
        create(`${module}aws_sqs_queue.q${index}`, { name: `x${index}`, size: index }),
      );
    const changes = [
      ...of('module.orders.', 5),
      ...of('', 4),
      destroy('module.orders.aws_sns_topic.old', { name: 'y' }),
    ];
    const text = readableText(await render(reviewSynthetic(changes), 'markdown'));
    expect(text).toMatch(/1 destroy: aws_sns_topic\s+9 create: 9 aws_sqs_queue/);
    expect(text).toMatch(/module\.orders · 1 destroy, 5 create\s+destroy aws_sns_topic\.old y/);
    expect(text).toMatch(/Root module · 4 create/);
    expect(await render(reviewSynthetic(changes.slice(4, 6)), 'markdown')).not.toContain('Root module');
  });
});
