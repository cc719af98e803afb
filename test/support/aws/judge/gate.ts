import { refusal as ec2Refusal } from '../image-names.js';
import { type Answer, type Question, refusal } from '../trouble.js';
import type { JudgedAccount } from './account.js';
import { callsOf } from './calls/index.js';
import { objectOf } from './calls/rest.js';
import type { Context } from './conditions.js';
import { readPolicy } from './document.js';
import { type Call, type Caller, judge, type Policies } from './judge.js';

/** What the gate has allowed or refused, a line each in its record. */
export interface Judged {
  /** Name of the caller's role. */
  readonly role: string;
  readonly action: string;
  /** Sids of the statements that allow the call; empty for a refusal. */
  readonly by: readonly string[];
  readonly because: string | null;
}

interface Asked {
  readonly caller: Caller;
  readonly service: string;
  /** Machines come through VPC endpoints. */
  readonly byEndpoint: boolean;
}

const ACCOUNT = '123456789012';
const FORBIDDEN = 403;

/**
 * Stands before the emulator and judges every request by the policies of the account, in place of the emulator's own
 * check, which knows no conditions.
 */
export class Gate {
  /** By bucket. The emulator never gets them, because it would judge by them. */
  readonly #bucketPolicies = new Map<string, string>();

  constructor(
    private readonly account: JudgedAccount,
    private readonly record: (judged: Judged) => void,
  ) {}

  /** Answers a request like Amazon when policies forbid it, and otherwise has it answered by `next`. */
  async admit<T>(question: Question, byEndpoint: boolean, next: () => Promise<T>): Promise<T | Answer> {
    // A presigned URL has its signature in the query.
    const signed = question.headers.authorization ?? decodeURIComponent(question.path);
    const credential = /Credential=([^/]+)\/\d+\/([^/]+)\/([^/]+)\//.exec(signed);
    const [, key, region = '', service = ''] = credential ?? [];
    if (key === undefined) return answerOf('s3', question, 'Access Denied: the request is not signed');
    try {
      const caller = await this.account.caller(key);
      const location = { region, account: ACCOUNT };
      for (const call of caller ? await callsOf(service, question, location, this.account) : []) {
        const because = caller && (await this.#judge(call, { caller, service, byEndpoint }));
        if (because) return answerOf(service, question, because);
      }
    } catch (error) {
      // A test has to fail by it, so that nobody takes it for a permission.
      this.record({ role: '', action: service, by: [], because: String(error) });
      return answerOf(service, question, String(error), 'NotPlayed');
    }
    if (service === 'iam') await this.account.noteNew(new URLSearchParams(question.body.toString('utf8')));
    return (service === 's3' ? this.#policyOfBucket(question) : undefined) ?? (await next());
  }

  /** Why a call is refused; null when it is allowed. */
  async #judge(call: Call, asked: Asked): Promise<string | null> {
    const { caller } = asked;
    const [policies, tags, boundary] = await Promise.all([
      this.#policiesFor(call, asked),
      call.resource === '*' ? {} : this.account.tagsOf(call.resource),
      call.action.startsWith('iam:') ? this.account.boundaryOf(call.resource) : [],
    ]);
    const known = { ...about(caller), ...contextOf(tags), 'iam:permissionsboundary': boundary };
    const verdict = judge(caller, { ...call, context: { ...known, ...call.context } }, policies);
    const because = verdict.allowed ? null : verdict.because;
    const role = caller.role?.split('/').at(-1) ?? caller.arn;
    this.record({ role, action: call.action, by: verdict.allowed ? verdict.by : [], because });
    return because;
  }

  async #policiesFor({ action, resource }: Call, { caller, service, byEndpoint }: Asked): Promise<Policies> {
    const { identity, boundary } =
      caller.role === null ? { identity: [], boundary: undefined } : await this.account.role(caller.role);
    const endpoint = byEndpoint ? await this.account.endpointPolicy(service) : undefined;
    return { identity, boundary, endpoint, resource: await this.#resourcePolicy(action, resource) };
  }

  async #resourcePolicy(action: string, resource: string): Promise<Policies['resource']> {
    if (action === 'sts:AssumeRole') return { isGate: true, policy: (await this.account.role(resource)).trust };
    if (/:key\/[^*]/.test(resource)) return { isGate: true, policy: await this.account.keyPolicy(resource) };
    const bucket = /^arn:aws:s3:::([^/]+)/.exec(resource)?.[1];
    const text = bucket === undefined ? undefined : this.#bucketPolicies.get(bucket);
    return text === undefined ? undefined : { isGate: false, policy: readPolicy(text) };
  }

  /** Keeps the policy of a bucket, and gives it back. Undefined for other requests. */
  #policyOfBucket(question: Question): Answer | undefined {
    const { bucket, key, query } = objectOf(question);
    if (key !== '' || !query.has('policy')) return undefined;
    const done: Answer = { status: 204, headers: {}, body: '' };
    if (question.method === 'PUT') {
      const text = question.body.toString('utf8');
      readPolicy(text);
      this.#bucketPolicies.set(bucket, text);
      return done;
    }
    if (question.method === 'DELETE') {
      this.#bucketPolicies.delete(bucket);
      return done;
    }
    const text = this.#bucketPolicies.get(bucket);
    if (text !== undefined) return { status: 200, headers: { 'content-type': 'application/json' }, body: text };
    return answerOf('s3', question, 'The bucket policy does not exist', 'NoSuchBucketPolicy', 404);
  }
}

/** Condition keys that every request has. */
function about({ arn, role }: Caller): Context {
  return {
    'aws:principalaccount': [arn.split(':')[4] ?? ''],
    'aws:principalarn': [role ?? arn],
    // Operators reach the platform without TLS, and Amazon with it.
    'aws:securetransport': ['true'],
  };
}

function contextOf(tags: Readonly<Record<string, string>> | undefined): Context {
  if (tags === undefined) return {};
  const entries = Object.entries(tags).map(
    ([key, value]) => [`aws:resourcetag/${key.toLowerCase()}`, [value]] as const,
  );
  return { 'aws:resourcetag/': [], ...Object.fromEntries(entries) };
}

/** An error in the form of the service. */
function answerOf(
  service: string,
  { method, headers }: Question,
  message: string,
  code?: string,
  status = FORBIDDEN,
): Answer {
  const xml = { 'content-type': 'text/xml' };
  // CloudWatch answers in the protocol in which it is asked.
  switch (service === 'monitoring' && !headers['x-amz-target'] ? 'query' : service) {
    case 'ec2': {
      const text = code ? message : `You are not authorized to perform this operation. ${message}`;
      return { ...ec2Refusal(code ?? 'UnauthorizedOperation', escaped(text)), status };
    }
    case 'elasticloadbalancing':
    case 'iam':
    case 'query':
    case 'route53':
    case 'sts': {
      const error = `<Error><Type>Sender</Type><Code>${code ?? 'AccessDenied'}</Code><Message>${escaped(message)}</Message></Error>`;
      return { status, headers: xml, body: `<ErrorResponse>${error}<RequestId>1</RequestId></ErrorResponse>` };
    }
    case 's3': {
      const error = `<Error><Code>${code ?? 'AccessDenied'}</Code><Message>${escaped(message)}</Message></Error>`;
      return { status, headers: xml, body: method === 'HEAD' ? '' : error };
    }
    default:
      return refusal(code ?? 'AccessDeniedException', message);
  }
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
