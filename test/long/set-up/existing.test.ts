import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { acquireOpenTofu } from '../../../src/engine/index.js';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { createBackupBucket } from '../../support/object-storage/backup-bucket.js';
import { HAS_APT, NODE_USER, withCeph } from '../../support/object-storage/ceph.js';
import { requirePassword, type Server } from '../../support/platforms/hosts/servers.js';
import { fileOf, losePower, SERVICE, untilLogged } from '../../support/platforms/hosts/set-up.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { typeOn } from '../../support/platforms/hosts/terminal.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 900_000;
const PASSWORD = 'the password of sudo';

describe.runIf(HAS_RIG && HAS_APT)(
  'a deployed cluster with a shared store, a sudo password and Ceph',
  { timeout },
  () => {
    const ceph = withCeph();
    const relay = createServer((socket) =>
      pipeline(socket, connect(Number(new URL(ceph.url).port), '127.0.0.1'), socket, () => undefined),
    );
    let team: Team;
    let operations: Server;
    let storage: S3Client;
    const type = (line: string, exitCode = 0) => typeOn(team.lab, line, [PASSWORD], exitCode);

    /** The operations host is asked for its own password. */
    const typeTwice = (line: string, exitCode = 0) => typeOn(team.lab, line, [PASSWORD, PASSWORD], exitCode);

    beforeAll(async () => {
      await acquireOpenTofu();
      team = await Team.start('nspawn', [NEWEST_TESTED.openbao]);
      // `init` tests the bucket, so this operator has a network.
      team.lab.wrapper = ['unshare', '--user', '--map-user=65534', '--map-group=65534'];
      operations = await team.rent('operations', 'ubuntu-26.04');
      await once(relay.listen(0, team.rig.operator), 'listening');
      storage = new S3Client({ endpoint: ceph.url, region: 'us-east-1', forcePathStyle: true });
      await createBackupBucket(ceph.url, 'backups', { user: NODE_USER.arn, prefix: 'vault/' });
    }, timeout);
    afterAll(async () => {
      relay.close();
      storage?.destroy();
      await team?.stop();
    });

    test('without the options, the first deploy and the status name the risks', async () => {
      await team.init();
      expect(await team.deploy()).toMatch(/only on this workstation.*quorate store move/s);
      expect(await team.succeeds(team.lab, 'status')).toMatch(
        /^recovery risks: no snapshot copy outside the cluster, store only on this workstation/m,
      );
    });

    test('`store move` shares store and state, but only on a server outside the cluster', async () => {
      const [, two] = team.servers;
      const onMember = await team.quorate('store move', '--ssh', `${two.address}:/home/admin`);
      expect(onMember.text).toMatch(/QRT-STORE-EXPOSED: .* runs its node/);
      expect(await team.run(two, 'ls /home/admin')).toBe('');

      expect(await team.share()).toContain('has only one share holder');
      const onJump = (script: string) => team.run(team.jump, `cd ${team.directory} && ${script}`);
      expect(await onJump("grep -rl 'PRIVATE KEY' . | cut -d/ -f2 | sort -u")).toBe('store');
      expect(await onJump('find . -perm /g=rwx')).toContain('./store/');
      expect(await onJump('find . -perm /o=rwx')).toBe('');
      expect(readFileSync(join(team.lab.dir, 'cdktf.json'), 'utf8')).toContain(team.jump.hostKey.split(' ')[1]);
    });

    test('`env` and `exec` need no sudo password', async () => {
      for (const server of [...team.servers, operations]) await requirePassword(team.rig, server, PASSWORD);
      expect(await typeOn(team.lab, 'quorate env prod && quorate exec prod -- true', [], 0)).toContain('VAULT_ADDR');
    });

    test('doctor names the command, which checks the bucket and prints the lines to add', async () => {
      expect(await type('quorate doctor prod | cat')).toMatch(
        /warn +service +none has checked.*\n.*quorate init --ops/,
      );
      const { AWS_SECRET_ACCESS_KEY: secret } = process.env;
      const file = fileOf(team, 'credentials', NODE_USER.credentials);
      const endpoint = `http://${team.rig.operator}:${(relay.address() as AddressInfo).port}`;
      const init = `quorate init --yes --unseal --ops ${operations.address} --backup-credentials-file ${file} --backup ${endpoint}`;
      expect(await type(`${init}/missing`, 1)).toContain('QRT-SNAPSHOT-STORAGE');

      const printed = await type(`${init}/backups/vault`);
      const [options, copyTo] = [...printed.matchAll(/prod\.ts:\n(.*?)\n\n/gs)].map(([, lines]) => lines);
      team.edit('Platform.hosts(SERVERS, {', `$&\n${options}`);
      team.edit(/weekly: \d+ \}\)/, `$&${copyTo}`);
      expect(printed).not.toContain(secret);
    });

    test('a deploy whose service cannot log in says why, and leaves no account', async () => {
      const settings = '/etc/ssh/sshd_config.d/only.conf';
      await team.run(team.servers[2], `echo 'DenyUsers ${SERVICE}' > ${settings}; systemctl reload ssh`);
      expect(await typeTwice('quorate deploy prod --auto-approve', 1)).toMatch(
        /QRT-SET-UP: .*Permission denied.*deny neither/s,
      );
      expect(await team.onAll(`getent passwd ${SERVICE} || true`)).toEqual(['', '', '']);
      await team.run(team.servers[2], `rm ${settings}; systemctl reload ssh`);
    });

    test('the next one finishes the set-up', async () => {
      const deployed = await typeTwice('quorate deploy prod --auto-approve');
      expect(deployed).toMatch(/the copy was restored.*the service runs/s);
      expect(await team.onAll(`getent passwd ${SERVICE}`)).toEqual(Array(3).fill(expect.stringContaining(SERVICE)));
      const { Contents = [] } = await storage.send(new ListObjectsV2Command({ Bucket: 'backups' }));
      expect(Contents.map(({ Key }) => Key)).toContainEqual(expect.stringMatching(/^vault\/.*\.snap$/));
      expect(await typeTwice('quorate deploy prod --auto-approve')).toContain('nothing to do');
      expect(await typeTwice('quorate doctor prod | cat')).toMatch(/^ok +service .*\nwarn +webhook /m);
    });

    test('a power loss needs no operator', async () => {
      await untilLogged(team, operations, /after a power loss.*no machine is lost/s, () =>
        losePower(team, team.servers),
      );
      expect(await type('quorate status prod')).toMatch(/prod: healthy.*service: last recorded check/s);
    });

    test('a revert of the commit with the locations is refused, and removing the option keeps the store', async () => {
      const undo = team.edit('"quorate":', '"other":', 'cdktf.json');
      const refused = await team.quorate('deploy', '--auto-approve').finally(undo);
      expect(refused).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-STORE-MOVED') });
      team.edit(/^ *operationsHost: \{.*?\},$/ms, '');
      await type('quorate deploy prod --auto-approve');
      expect(await team.onAll(`getent passwd ${SERVICE} || true`)).toEqual(['', '', '']);
    });
  },
);
