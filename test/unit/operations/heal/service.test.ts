import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serviceOf, writeService } from '../../../../src/operations/heal/service.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const REQUEST = {
  environment: 'prod',
  dir: '/srv/100% ours',
  command: ['/bin/echo', 'it is $5 and 20%', 'a "word"'],
  env: { HOME: '/home/ada', PATH: '/opt/terraform bin:/usr/bin', SUDO_USER: 'ada' },
};

test('root gets a service of the computer, which runs as the person who asked for it', () => {
  const { file, text, start } = serviceOf({ ...REQUEST, isRoot: true });
  expect(file).toBe('/etc/systemd/system/quorate-heal-prod.service');
  expect(text).toContain('\nUser=ada\n');
  expect(text).toContain('\nWorkingDirectory=/srv/100%% ours\n');
  expect(text).toContain('\nExecStart=/bin/echo "it is $$5 and 20%%" "a \\"word\\""\n');
  expect(text).toContain('\nEnvironment="PATH=/opt/terraform bin:/usr/bin" TMPDIR=/var/tmp\n');
  expect(start).toContain('systemctl enable --now quorate-heal-prod.service');
});

test('the service trusts the CAs with which its webhook was tested', () => {
  const { text } = serviceOf({ ...REQUEST, env: { NODE_EXTRA_CA_CERTS: '/etc/company.pem' }, isRoot: true });
  expect(text).toMatch(/^Environment=.* NODE_EXTRA_CA_CERTS=\/etc\/company.pem$/m);
});

test('the service uses the proxy with which its webhook was tested, but its unit shows no login', () => {
  const behind = (proxy: string) =>
    serviceOf({ ...REQUEST, env: { https_proxy: proxy, NO_PROXY: 'example.net' }, isRoot: true });
  expect(behind('http://proxy:3128').text).toContain(' HTTPS_PROXY=http://proxy:3128 NO_PROXY=example.net\n');
  expect(behind('http://proxy:3128').omitsProxy).toBe(false);
  expect(behind('http://ada:secret@proxy:3128').text).not.toContain('secret');
  expect(behind('http://ada:secret@proxy:3128').omitsProxy).toBe(true);
});

test('others get a service of their own, and keep what was there', async () => {
  const home = await temporaryDir();
  const service = serviceOf({ ...REQUEST, env: { HOME: home }, isRoot: false });
  expect(service.file).toBe(join(home, '.config/systemd/user/quorate-heal-prod.service'));
  expect(writeService(service)).toBeNull();
  expect(writeService(service)).toBeNull();
  writeFileSync(service.file, 'changed manually');
  const kept = writeService(service);
  expect(readFileSync(kept ?? '', 'utf8')).toBe('changed manually');
  expect(readFileSync(service.file, 'utf8')).toBe(service.text);
});

const ANALYZE = '/usr/bin/systemd-analyze';

test.skipIf(!existsSync(ANALYZE))('systemd takes the unit', async () => {
  const dir = await temporaryDir();
  const unit = join(dir, 'quorate-heal-prod.service');
  writeFileSync(unit, serviceOf({ ...REQUEST, dir: '/', isRoot: true, env: { PATH: '/usr/bin' } }).text);
  expect(execFileSync(ANALYZE, ['verify', unit], { stdio: 'pipe' }).toString()).toBe('');
});
