import { X509Certificate } from 'node:crypto';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from 'node:tls';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { requestForNames } from '../../../src/custody/index.js';
import { PORTS, type StatusReport } from '../../../src/schema/index.js';
import { type CorporateAuthority, corporateAuthority } from '../../support/custody/corporate-authority.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';
import { oneEngine } from '../../support/soak.js';

const NAME = 'vault.example.com';
const PORT = 8443;

describe.each(oneEngine('openbao'))('a cluster of %s that clients know by a name of their own', (engine) => {
  const dir = mkdtempSync(path.join(tmpdir(), 'quorate-names-'));
  const at = (name: string) => path.join(dir, name);
  let corporate: CorporateAuthority;
  let lab: Lab;
  let access: LabAccess;
  let report: StatusReport;

  const stack = (certificate: string) => (environment: string) =>
    mainOf([{ environment }], {
      engine: engineOf(engine),
      names: `['${NAME}']`,
      port: String(PORT),
      certificate,
    }).replace('import { Custody', 'import { Certificate, Custody');
  const main = () => path.join(lab.dir, 'stacks', 'main.ts');
  const change = (certificate: string) => writeFileSync(main(), stack(certificate)(lab.environment));
  const fromFiles = () =>
    `Certificate.fromFiles('${at('leaf.pem')}', '${at('leaf.key')}', { roots: '${corporate.roots}' })`;

  /** What a client gets that knows nothing but a root, the name and the port. */
  const asked = async (ca: string) => {
    const address = await access.balancer();
    const url = `https://${NAME}:${PORT}/v1/sys/health?standbyok=true`;
    const args = ['-sS', '--resolve', `${NAME}:${PORT}:${address}`, '--cacert', ca, url];
    return await execa('curl', args, { reject: false });
  };
  /** The certificate that a client is shown at this address. */
  const shown = (host: string, port: number) =>
    new Promise<X509Certificate>((resolve, reject) => {
      const socket = connect({ host, port, servername: NAME, rejectUnauthorized: false }, () => {
        const certificate = socket.getPeerX509Certificate();
        socket.destroy();
        certificate ? resolve(certificate) : reject(new Error('no certificate'));
      }).once('error', reject);
    });
  const pids = async () => {
    const agents = await Promise.all(report.nodes.map(({ id }) => access.environment.agent(id)));
    return await Promise.all(agents.map(async (agent) => (await agent.status()).engine.pid));
  };
  const logsIn = async () => {
    const { exitCode, text } = await lab.quorate(['login', lab.environment]);
    expect(exitCode, text).toBe(0);
  };

  beforeAll(() => {
    const leaf = ['basicConstraints=critical,CA:false', `subjectAltName=DNS:${NAME}`, 'extendedKeyUsage=serverAuth'];
    corporate = corporateAuthority(dir, leaf, 90);
    lab = Lab.create({ label: 'names', main: stack('undefined') });
    access = new LabAccess(lab);
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
    rmSync(dir, { recursive: true, force: true });
  });

  test('serves them on the port of the stack, under that name', async () => {
    await lab.deploy();
    report = await lab.status();
    expect(report).toMatchObject({ healthy: true, load_balancer: { port: PORT } });
    const exports = await lab.quorate(['env', lab.environment]);
    expect(exports.stdout).toContain(`https://${await access.balancer()}:${PORT}`);
    const own = /VAULT_CACERT=['"]?([^'"\n]+)/.exec(exports.stdout)?.[1] ?? '';
    expect(await asked(own)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('"sealed":false') });
    expect((await asked(corporate.roots)).exitCode).toBe(60);
    await logsIn();
  });

  test('gets a further name without a restart, in certificates that its nodes can renew', async () => {
    const before = await pids();
    writeFileSync(main(), readFileSync(main(), 'utf8').replace(`['${NAME}']`, `['${NAME}', 'secrets.example.com']`));
    await lab.deploy();
    for (const { address } of report.nodes) {
      expect((await shown(address, PORTS.api)).subjectAltName).toContain('DNS:secrets.example.com');
    }
    expect(await pids()).toEqual(before);
    const [one] = report.nodes;
    const engine = await access.admin(one?.address ?? '');
    expect((await engine.read(`quorate-pki/roles/${one?.id}`))?.['allowed_domains']).toContain('secrets.example.com');
    expect((await lab.deploy()).text).toContain('nothing to do');
  });

  test('refuses a certificate for another name, and goes on as before', async () => {
    writeFileSync(at('other.sh'), `cat >/dev/null; cat '${at('issuing.pem')}'\n`);
    change(`Certificate.fromCommand(['sh', '${at('other.sh')}'], { roots: '${corporate.roots}' })`);
    const { exitCode, text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve']);
    expect(exitCode).not.toBe(0);
    expect(text).toContain('QRT-NAMES-CERTIFICATE');
    expect(await lab.status()).toMatchObject({ healthy: true });
  });

  test('is trusted by a client that knows only the root of its company', async () => {
    change(`Certificate.fromCommand(${JSON.stringify(corporate.sign)}, { roots: '${corporate.roots}' })`);
    await lab.deploy();
    expect(await asked(corporate.roots)).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('"sealed":false'),
    });
    report = await lab.status();
    expect(report).toMatchObject({ healthy: true, voters: 3 });
    for (const { address } of report.nodes) {
      expect((await shown(address, PORTS.named)).issuer).toContain('CN=Issuing');
      expect((await shown(address, PORTS.api)).issuer).not.toContain('CN=Issuing');
    }
    await logsIn();
    expect((await lab.deploy()).text).toContain('nothing to do');
  });

  test('keeps the private key out of everything but the store of keys and the nodes', async () => {
    const key = JSON.parse(readFileSync(path.join(lab.store, 'working/keys/names-certificate'), 'utf8')).key as string;
    const body = key.split('\n')[1] ?? '';
    expect(body.length).toBeGreaterThan(60);
    const found = await execa('grep', ['-rlF', body, lab.dir, '--exclude-dir=node_modules'], { reject: false });
    const locations = found.stdout
      .split('\n')
      .map((file) => path.relative(lab.store, file).replace(/[a-c]-\w{8}/, 'NODE'));
    expect([...new Set(locations)].toSorted()).toEqual([
      'machines/NODE/tls/names.pem',
      'working/keys/names-certificate',
    ]);
  });

  test('gets another certificate without a restart', async () => {
    const before = await pids();
    const former = await shown(await access.balancer(), PORT);
    const usual = await lab.quorate(['certs', 'renew', lab.environment]);
    expect(usual, usual.text).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(NAME) });
    expect((await shown(await access.balancer(), PORT)).serialNumber).toBe(former.serialNumber);
    const anew = await lab.quorate(['certs', 'renew', lab.environment, '--reissue']);
    expect(anew.exitCode, anew.text).toBe(0);
    for (const { address } of report.nodes) {
      expect((await shown(address, PORTS.named)).serialNumber).not.toBe(former.serialNumber);
    }
    expect(await asked(corporate.roots)).toMatchObject({ exitCode: 0 });
    expect(await pids()).toEqual(before);
    const status = await lab.quorate(['certs', 'status', lab.environment]);
    expect(status.stdout).toContain(NAME);
  });

  test('takes it from files, and notices when something else has renewed them', async () => {
    const renewFiles = async () => {
      const { key, request } = await requestForNames([NAME]);
      writeFileSync(at('leaf.key'), key, { mode: 0o600 });
      const leaf = corporate.issue(request, [`subjectAltName=DNS:${NAME}`]);
      writeFileSync(at('leaf.pem'), leaf);
      return new X509Certificate(leaf).serialNumber;
    };
    const first = await renewFiles();
    change(fromFiles());
    const before = await pids();
    await lab.deploy();
    expect((await shown(await access.balancer(), PORT)).serialNumber).toBe(first);
    expect((await lab.deploy()).text).toContain('nothing to do');
    const second = await renewFiles();
    await lab.deploy();
    for (const { address } of report.nodes) expect((await shown(address, PORTS.named)).serialNumber).toBe(second);
    expect(await pids()).toEqual(before);
    copyFileSync(corporate.roots, at('leaf.pem'));
    const { exitCode, text } = await lab.quorate(['certs', 'renew', lab.environment]);
    expect(exitCode, text).toBe(1);
    for (const { id } of report.nodes) expect(text).toContain(`${id} has a certificate until`);
    expect(text).toContain('the current one stays in use');
  });

  test('goes back to its own certificates when the stack names none', async () => {
    change('undefined');
    await lab.deploy();
    expect((await shown(await access.balancer(), PORT)).issuer).not.toContain('CN=Issuing');
    expect(await lab.status()).toMatchObject({ healthy: true });
    await logsIn();
  });
});
