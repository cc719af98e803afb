import { appendFileSync, readFileSync } from 'node:fs';
import { type IncomingHttpHeaders, request } from 'node:http';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { EC2Client } from '@aws-sdk/client-ec2';
import { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import * as z from 'zod';
import { JudgedAccount } from '../judge/account.js';
import { Gate } from '../judge/gate.js';
import { Trouble } from '../trouble.js';
import { ASKED, JUDGED } from './asked.js';
import { Changes } from './changes.js';
import { front } from './front.js';
import { connectEndpoint } from './instance-connect.js';
import { metadataService } from './metadata.js';
import { GATEWAY } from './network.js';
import { NetworkBalancer } from './network-balancer.js';

/** `services.json`: settings of what runs beside the emulator. */
export const servicesRequest = z.object({
  dir: z.string(),
  /** URL of the emulator. */
  url: z.string(),
  region: z.string(),
  /** Its addresses. */
  balancer: z.array(z.string()),
  delays: z.object({ registrationMs: z.number(), withdrawalMs: z.number() }),
  endpoint: z.string(),
  /** Address from which an Instance Connect endpoint reaches machines. */
  connect: z.string(),
  frontPort: z.number(),
  certificate: z.string(),
  key: z.string(),
});

/** Amazon says seconds. Its provider for Terraform counts on ten for an instance profile. */
const SPREADING_MS = 10_000;
const METADATA = '169.254.169.254';
const params = servicesRequest.parse(JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8')));
const { dir, url, region, certificate: cert, key } = params;
const client = { endpoint: url, region };
const ec2 = new EC2Client(client);
const balancer = new NetworkBalancer(params.balancer, params.delays, ec2, new ElasticLoadBalancingV2Client(client));

metadataService(join(dir, 'metadata')).listen(80, METADATA);
balancer.start(new Changes(dir));
const account = new JudgedAccount(url, region, SPREADING_MS);
const gate = new Gate(account, (judged) => appendFileSync(join(dir, JUDGED), `${JSON.stringify(judged)}\n`));
await front(params, ec2, balancer, gate, account).listen({ port: params.frontPort, host: '0.0.0.0' });
connectEndpoint({ gate, certificate: cert, key, outside: GATEWAY, inside: params.connect });
const endpoints = new Trouble(url, (question, pass) => gate.admit(question, true, () => pass(question)));
const behindTls = await endpoints.listen();
// Names of AWS services lead here, as with the private DNS of endpoints in a VPC.
createServer({ cert, key }, (asked, response) => {
  const { method = 'GET', headers, url: path = '/' } = asked;
  note(headers);
  // The auth method aws asks STS for the path `//`.
  const passed = request(new URL(path === '//' ? '/' : path, behindTls), { method, headers }, (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers);
    answer.pipe(response);
  });
  passed.once('error', () => response.destroy());
  asked.pipe(passed);
}).listen(443, params.endpoint);
process.stdout.write('services answer\n');

/** Records whose key was used for which service. */
function note({ host = '', authorization = '' }: IncomingHttpHeaders): void {
  const [, key = 'nobody', service = host] = /Credential=([^/]+)\/\d+\/[^/]+\/([^/]+)\//.exec(authorization) ?? [];
  appendFileSync(join(dir, ASKED), `${service} ${key}\n`);
}
