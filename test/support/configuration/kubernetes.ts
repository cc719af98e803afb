import { randomUUID } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { cacheDirectory } from '../../../src/lib/cache-directory.js';
import { httpText } from '../../../src/lib/http.js';
import { freePort } from '../aws/aws-server.js';
import { until } from '../until.js';
import { loopbackCertificate } from './token-issuer.js';

const BIN = path.join(cacheDirectory(), 'kubernetes-server-1.34.3/bin');
const KUBECTL = path.join(cacheDirectory(), 'kubernetes-client-1.34.3/bin/kubectl');
const ETCD = path.join(cacheDirectory(), 'etcd-3.4.16/bin/etcd');
const LIFETIME_MS = 30 * 60_000;

/** `npm run test:long` installs them. */
export const HAS_KUBERNETES = [BIN, KUBECTL, ETCD].every((file) => existsSync(file));
/** For the title of tests that need it. */
export const WITHOUT_KUBERNETES = HAS_KUBERNETES ? '' : ' (skipped: no Kubernetes and etcd from conda-forge)';

/** A real Kubernetes API server with RBAC, on loopback. It has no kubelet, so its pods exist but never run. */
export async function startKubernetes() {
  const cwd = mkdtempSync(path.join(tmpdir(), 'kubernetes-'));
  const [port, clients, peers] = await Promise.all([freePort(), freePort(), freePort()]);
  const [url, etcd, token] = [`https://127.0.0.1:${port}`, `http://127.0.0.1:${clients}`, randomUUID()];
  const { key, cert } = loopbackCertificate();
  const config = JSON.stringify({
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    clusters: [{ name: 'test', cluster: { server: url, 'certificate-authority': 'cert' } }],
    users: [{ name: 'test', user: { token } }],
  });
  for (const [name, text] of Object.entries({ key, cert, config, users: `${token},admin,1,system:masters` }))
    writeFileSync(path.join(cwd, name), text);
  const start = (file: string, flags: string) =>
    execa(file, flags.split(/\s+/), { cwd, reject: false, timeout: LIFETIME_MS, killSignal: 'SIGKILL' });
  const processes = [
    start(
      ETCD,
      `--listen-client-urls=${etcd} --advertise-client-urls=${etcd} --listen-peer-urls=http://127.0.0.1:${peers}`,
    ),
    start(
      `${BIN}/kube-apiserver`,
      `--etcd-servers=${etcd} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=${port}
       --endpoint-reconciler-type=none --tls-cert-file=cert --tls-private-key-file=key --token-auth-file=users
       --authorization-mode=RBAC --service-account-issuer=${url} --service-account-key-file=key
       --service-account-signing-key-file=key --service-cluster-ip-range=10.96.0.0/24`,
    ),
  ];
  /** Returns the end of each log. */
  async function stop(): Promise<string> {
    for (const one of processes) one.kill();
    const ended = await Promise.all(processes);
    rmSync(cwd, { recursive: true });
    return ended.map(({ stderr }) => stderr.slice(-1_000)).join('\n');
  }
  const isReady = () =>
    httpText({ url: `${url}/readyz`, ca: cert }).then(
      ({ status, text }) => status === 200 || { not: text },
      (not) => ({ not }),
    );
  await until('a ready API server', isReady).catch(async (cause) => {
    throw new Error(await stop(), { cause });
  });
  processes.push(
    start(
      `${BIN}/kube-controller-manager`,
      `--kubeconfig=config --controllers=serviceaccount-token --service-account-private-key-file=key
       --leader-elect=false --secure-port=0`,
    ),
  );
  const kubectl = async (words: string, input = '') =>
    (await execa(KUBECTL, ['--kubeconfig=config', '--cache-dir=cache', ...words.split(' ')], { cwd, input })).stdout;
  return { url, ca: cert, kubectl, stop };
}
export type Kubernetes = Awaited<ReturnType<typeof startKubernetes>>;
