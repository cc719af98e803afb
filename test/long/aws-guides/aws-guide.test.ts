import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { acquireEngine } from '../../../src/engine/index.js';
import { sealPlugin } from '../../support/agent/seal-plugins.js';
import { pythonPackages } from '../../support/aws/aws-server.js';
import { World } from '../../support/aws/platform/world.js';
import { DEPLOYS } from '../../support/aws/prod-account.js';
import { HAS_PROVIDER } from '../../support/aws/provider.js';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { Lab, type Outcome } from '../../support/labs/lab.js';
import { pack } from '../../support/package/project.js';

const ENGINE = { name: 'openbao', version: '2.7.2' } as const;
const AWS_CLI = '1.45.11';
const PEOPLE = ['alice', 'bob', 'carol'];

/** The commands of each step, as the guide has them. */
const [, section = ''] = readFileSync('docs/guides/aws.md', 'utf8').split(/^## (?:A first cluster|What is built)$/m);
const STEPS = [...section.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, commands = '']) => commands);

describe.runIf(HAS_MACHINES && HAS_PROVIDER)(
  'the first cluster of the guide for AWS, on the emulated AWS',
  DEPLOYS,
  () => {
    let lab: Lab;
    let world: World;
    let project: string;

    /** Runs commands in an operator's shell. */
    const shell = async (commands: string, where = project): Promise<Outcome> => {
      const outcome = await world.run(lab, 'bash', ['-eo', 'pipefail', '-c', commands], { cwd: where });
      expect(outcome.exitCode, `${commands}\n${outcome.text}\n${world.failures.join('\n')}`).toBe(0);
      return outcome;
    };

    beforeAll(async () => {
      lab = Lab.create({
        label: 'guide',
        environment: 'prod',
        variables: { CI: '' },
      });
      project = path.join(lab.dir, '../acme-secrets');
      world = await World.open({ region: 'eu-west-1', firstSubnet: '10.20.0', environment: 'prod' });
      for (const person of PEOPLE) {
        const user = `${person}@example.com`;
        await shell(`gpg --batch --quiet --passphrase '' --quick-generate-key ${user} default default never`, lab.dir);
      }
    });
    afterAll(async () => {
      await shell('gpgconf --kill all');
      await world.close();
      await lab.remove();
    });

    test('a project with the keys of three people', async () => {
      const archive = await pack(path.dirname(project));
      const commands = STEPS[0]?.replace(/\.\/quorate-[\d.]+\.tgz/, archive) ?? '';
      // Operators of the emulated AWS do not reach the registry.
      const made = await lab.run('bash', ['-ec', commands], { cwd: path.dirname(project) });
      expect(made.exitCode, made.text).toBe(0);
    });

    test('what has to be there before', async () => {
      const tool = await pythonPackages('awscli', AWS_CLI);
      const aws = `aws() { PYTHONPATH=${tool} python3 ${tool}/bin/aws "$@"; }`;
      const { stdout } = await shell(`${aws}\n${STEPS[1]}\naws iam list-roles`);
      expect(stdout).toContain('role/quorate-break-glass');
    });

    test('the stack, filled in', async () => {
      const plugin = await sealPlugin('awskms');
      mkdirSync(path.join(project, 'plugins'));
      cpSync(plugin.file, path.join(project, 'plugins/openbao-plugin-kms-aws'));
      // For AWS only the vendor's release is accepted, unless the stack names a file.
      const { path: file, sha256 } = await acquireEngine(ENGINE, { policy: 'lab' });
      const engine = `Engine.file(${JSON.stringify({ ...ENGINE, path: file, sha256 })})`;
      const edits = [
        `s/bucket: 'FILL-IN'/bucket: 'acme-terraform-state'/`,
        `s/breakGlassRole: 'FILL-IN'/breakGlassRole: 'quorate-break-glass'/`,
        `s|version: 'v0.1.1'|path: 'plugins/openbao-plugin-kms-aws', sha256: '${plugin.sha256}'|`,
        `s/builder: {},/builder: {}, instanceConnect: true,/`,
        `s|Engine.openbao('2.7.2')|${engine}|`,
      ];
      await shell(`sed -i ${edits.map((edit) => `-e "${edit.replaceAll('"', '\\"')}"`).join(' ')} stacks/prod.ts`);
    });

    test('the deploy', async () => {
      const { text } = await shell(STEPS[2]?.replace('deploy prod', 'deploy prod --auto-approve') ?? '');
      expect(text).toMatch(/prod: healthy.*\n.*5 voters, quorum 3, tolerance 2/);
      // It exits with 0 only for an empty plan.
      await shell('npx quorate diff prod');
    });

    test('the first login', async () => {
      const [exported = '', give = ''] = STEPS[3]?.trim().split('\n') ?? [];
      await shell(exported);
      expect((await shell(give)).text).toContain('1/2 shares');
      const token = (await shell(give.replace('share-1', 'share-2'))).stdout.trim();
      expect(token).toMatch(/^s\./);
      const { path: bao } = await acquireEngine(ENGINE, { policy: 'lab' });
      const revoked = await shell(`
      node_modules/.bin/quorate connect prod --port 0 > variables &
      trap 'kill %1; wait' EXIT
      until [ -s variables ]; do sleep 0.2; done
      . ./variables
      VAULT_TOKEN=${token} ${bao} token revoke -self`);
      expect(revoked.text).toContain('Success! Revoked token');
    });

    test('its end, for which the Instance Connect endpoint stays open until the machines are gone', async () => {
      await shell(`sed -i 's/deletionProtection: true/deletionProtection: false/' stacks/prod.ts`);
      await shell('npx quorate deploy prod --auto-approve');
      const destroy = 'npx quorate destroy prod --auto-approve';
      const held = await world.run(lab, 'bash', ['-c', destroy], { cwd: project });
      const left = (await world.instancesOf('prod')).filter(({ state }) => state !== 'terminated');
      expect(left, held.text).toEqual([]);
      expect(held.text).toContain('BucketNotEmpty');
      await world.buckets.empty('prod');
      await shell(`${destroy}\nnpx quorate down prod --force`);
    });
  },
);
