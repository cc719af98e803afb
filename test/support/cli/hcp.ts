import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

/** A workspace of HCP Terraform that only keeps the state: Terraform runs on the caller's computer. */
export interface Workspace {
  /** Text of a CLI configuration that makes `localhost` mean this server. */
  readonly configuration: string;
  /** All requests so far, as `METHOD path`. */
  readonly requests: readonly string[];
  /** The newest state, or null. */
  state(): Record<string, unknown> | null;
  close(): void;
}

interface StateVersion {
  readonly serial: number;
  readonly lineage: string;
  readonly text: Buffer;
}

/**
 * The part of HCP Terraform's API that its workspaces with local execution need, on a port of this computer.
 * https://developer.hashicorp.com/terraform/cloud-docs/api-docs
 */
export async function serveWorkspace(): Promise<Workspace> {
  const requests: string[] = [];
  let state: StateVersion | null = null;
  let locked = false;
  const server = createServer((request, response) => void answer(request, response));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

  const workspace = () => ({
    id: 'ws-1',
    type: 'workspaces',
    attributes: {
      name: 'small',
      'execution-mode': 'local',
      operations: false,
      locked,
      'terraform-version': '1.11.4',
      permissions: { 'can-lock': true, 'can-unlock': true, 'can-queue-run': true, 'can-read-variable': true },
    },
    relationships: { organization: { data: { id: 'acme', type: 'organizations' } } },
  });
  const version = ({ serial, lineage }: StateVersion) => ({
    id: `sv-${serial}`,
    type: 'state-versions',
    attributes: {
      serial,
      lineage,
      status: 'finalized',
      'hosted-state-download-url': `${base}/state`,
      'hosted-state-upload-url': `${base}/upload`,
      'hosted-json-state-upload-url': `${base}/upload-json`,
    },
  });

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = (request.url ?? '').replace(/\?.*/, '').replace(/^\/api\/v2\//, '');
    const asked = `${request.method} ${path}`;
    requests.push(asked);
    const send = (status: number, body?: unknown) => {
      response.writeHead(status, { 'content-type': 'application/vnd.api+json', 'TFP-API-Version': '2.6' });
      response.end(body === undefined ? undefined : JSON.stringify(body));
    };
    if (state && asked === `GET state-versions/sv-${state.serial}`) return send(200, { data: version(state) });
    switch (asked) {
      case 'GET ping':
        return send(204);
      case 'GET organizations/acme/entitlement-set':
        return send(200, { data: { id: 'acme', type: 'entitlement-sets', attributes: { 'state-storage': true } } });
      case 'GET organizations/acme/workspaces/small':
      case 'GET workspaces/ws-1':
        return send(200, { data: workspace() });
      case 'POST workspaces/ws-1/actions/lock':
        if (locked) return send(409, { errors: [{ status: '409', title: 'conflict' }] });
        locked = true;
        return send(200, { data: workspace() });
      case 'POST workspaces/ws-1/actions/unlock':
        locked = false;
        return send(200, { data: workspace() });
      case 'GET workspaces/ws-1/current-state-version':
        return state ? send(200, { data: version(state) }) : send(404, { errors: [{ status: '404' }] });
      case 'PUT /upload-json':
        request.resume();
        return send(200);
      case 'GET /state':
        response.writeHead(200).end(state?.text);
        return;
      case 'POST workspaces/ws-1/state-versions': {
        const { attributes } = ((await json(request)) as { data: { attributes: Record<string, unknown> } }).data;
        const text = Buffer.from(String(attributes['state'] ?? ''), 'base64');
        if (text.length > 0 && createHash('md5').update(text).digest('hex') !== attributes['md5']) return send(422);
        state = { serial: Number(attributes['serial']), lineage: String(attributes['lineage'] ?? ''), text };
        return send(201, { data: version(state) });
      }
      case 'PUT /upload': {
        const chunks: Buffer[] = [];
        for await (const chunk of request) chunks.push(chunk as Buffer);
        if (state) state = { ...state, text: Buffer.concat(chunks) };
        return send(200);
      }
      default:
        return send(404, { errors: [{ status: '404', title: 'not found' }] });
    }
  }

  return {
    configuration: `host "localhost" {\n  services = {\n    "tfe.v2" = "${base}/api/v2/"\n    "tfe.v2.1" = "${base}/api/v2/"\n  }\n}\n`,
    requests,
    state: () => (state ? JSON.parse(state.text.toString()) : null),
    close: () => void server.close(),
  };
}
