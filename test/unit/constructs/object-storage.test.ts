import { rootCertificates } from 'node:tls';
import { describe, expect, test } from 'vitest';
import { storageOf } from '../../../src/constructs/object-storage.js';
import { snapshotStorage } from '../../../src/schema/index.js';

const HOST_KEY = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)}`;
const DIR = { host: 'nas.example.com', user: 'vault', folder: '/srv/v', hostKey: HOST_KEY, credentialsId: 'backup' };
const BUCKET = { bucket: 'snapshots', region: 'us-east-1' };
const SECRET = '-----BEGIN OPENSSH PRIVATE KEY-----\nnot-for-the-state\n-----END OPENSSH PRIVATE KEY-----\n';

describe('the storage of copies', () => {
  test('can be a directory, whose host key counts without its comment', () => {
    const { sftp, credentialsId } = storageOf({ ...DIR, hostKey: `${HOST_KEY} root@nas\n` });
    expect(sftp).toEqual({ host: 'nas.example.com', port: 22, user: 'vault', folder: '/srv/v', hostKey: HOST_KEY });
    expect(credentialsId).toBe('backup');
  });

  test.each([
    [{ ...DIR, host: 'sftp://nas' }, 'host: expected a DNS name'],
    [{ ...DIR, folder: 'snapshots' }, 'folder: expected an absolute path'],
    [{ ...DIR, hostKey: 'ssh-rsa AAAAB3' }, 'hostKey: expected the line'],
    [{ ...DIR, hostKey: SECRET }, 'hostKey: expected the line'],
    [{ ...DIR, credentialsId: SECRET }, 'not the secret itself'],
    [{ ...BUCKET, credentialsId: 'backup', credentialsFile: '/etc/aws' }, 'received both'],
    [{ ...BUCKET, kmsKeyId: 'key', serverSideEncryption: false }, 'is for server-side encryption'],
    [{ ...BUCKET, caCert: 'pki/root.pem' }, 'not its path'],
  ])('is refused, and no secret is shown: %#', (props, message) => {
    expect(() => storageOf(props)).toThrow(message);
    expect(() => storageOf(props)).not.toThrow('not-for-the-state');
  });

  test('takes nothing but certificates from caCert', () => {
    const { caCert } = storageOf({ ...BUCKET, caCert: `${SECRET}${rootCertificates[0]}` });
    expect(caCert).toMatch(/^-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n$/);
  });
});

describe('the storage in a cluster’s attributes', () => {
  const usual = { endpoint: null, kms_key_id: null, credentials_file: null };
  const sftp = { host: 'nas', user: 'vault', folder: '/srv/v', host_key: HOST_KEY };

  test.each([{}, { bucket: 'snapshots' }, { sftp }, { ...BUCKET, sftp, credentials_id: 'backup' }])(
    'is either a bucket or a directory with credentials: %#',
    (storage) => expect(() => snapshotStorage.parse({ ...usual, ...storage })).toThrow('expected either'),
  );
});
