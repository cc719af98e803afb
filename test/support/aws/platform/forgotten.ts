import { objectOf } from '../judge/calls/rest.js';
import type { Answer, Question } from '../trouble.js';

type Pass = (question: Question) => Promise<Answer>;

/** Keeps the settings that the emulator forgets, and that Terraform reads back in every plan. */
export class Forgotten {
  /** Object Lock configurations by bucket. */
  readonly #locks = new Map<string, Buffer>();
  /** Descriptions of security group rules by id. The emulator keeps only those of rules that name a network. */
  readonly #descriptions = new Map<string, string>();

  /** Answers a request about such a setting; undefined for all others. */
  async answer(question: Question, pass: Pass): Promise<Answer | undefined> {
    const { method, path } = question;
    if (method === 'POST' && /\/hostedzone\/?$/.test(path)) return await pass(asPrivateZone(question));
    if (method === 'POST' && path === '/') return await this.#ofEc2(question, pass);
    const { bucket, key, query } = objectOf(question);
    if (bucket === '' || key !== '') return undefined;
    if (query.has('object-lock')) return await this.#lock(bucket, question, pass);
    return method === 'PUT' && query.size === 0 ? await taggedBucket(question, pass) : undefined;
  }

  async #ofEc2(question: Question, pass: Pass): Promise<Answer | undefined> {
    const asked = new URLSearchParams(question.body.toString('utf8'));
    switch (asked.get('Action')) {
      case 'AuthorizeSecurityGroupEgress':
      case 'AuthorizeSecurityGroupIngress': {
        const made = await pass(question);
        const [, id] = /<securityGroupRuleId>([^<]+)/.exec(made.body.toString()) ?? [];
        const [, text] = [...asked].find(([name]) => /(Groups|PrefixListIds)\.1\.Description$/.test(name)) ?? [];
        if (id && text) this.#descriptions.set(id, `<description>${text}</description>`);
        return made;
      }
      case 'DescribeSecurityGroupRules':
        return rewritten(await pass(question), (text) =>
          text.replaceAll(
            /(sgr-\w+)<\/securityGroupRuleId>/g,
            (all, id: string) => all + (this.#descriptions.get(id) ?? ''),
          ),
        );
      case 'DescribeLaunchTemplateVersions':
        // The emulator lists the template's own tags among those that it gives to what is launched.
        return rewritten(await pass(question), (text) =>
          text.replaceAll(/<item><resourceType>launch-template<.*?<\/tagSet><\/item>/g, ''),
        );
      default:
        return undefined;
    }
  }

  /** S3 takes a lock for every versioned bucket, the emulator only for an empty one. */
  async #lock(bucket: string, question: Question, pass: Pass): Promise<Answer> {
    const reported = await pass(question);
    const said = reported.body.toString();
    if (/NoSuchBucket|InvalidBucketState/.test(said)) return reported;
    if (question.method === 'PUT') this.#locks.set(bucket, question.body);
    const body = question.method === 'PUT' ? '' : this.#locks.get(bucket);
    return body === undefined ? reported : { status: 200, headers: { 'content-type': 'application/xml' }, body };
  }
}

/** An answer of the emulator with another text. */
export function rewritten({ status, headers, body }: Answer, change: (text: string) => string): Answer {
  const { 'content-length': _, ...rest } = headers;
  return { status, headers: rest, body: change(body.toString()) };
}

/** For Route 53 a zone with a VPC is private. The emulator forgets the VPC unless it is told so. */
function asPrivateZone(question: Question): Question {
  const text = question.body.toString('utf8');
  if (!text.includes('<VPC>') || text.includes('<PrivateZone>')) return question;
  return { ...question, body: Buffer.from(text.replace('</HostedZoneConfig>', '<PrivateZone>true</PrivateZone>$&')) };
}

/** Creates a bucket with the tags that the request names. */
async function taggedBucket(question: Question, pass: Pass): Promise<Answer> {
  const made = await pass(question);
  const tags = /<Tags>(.+)<\/Tags>/s.exec(question.body.toString('utf8'))?.[1];
  if (made.status !== 200 || tags === undefined) return made;
  const body = Buffer.from(`<Tagging><TagSet>${tags}</TagSet></Tagging>`);
  await pass({ ...question, path: `${question.path}?tagging`, body });
  return made;
}
