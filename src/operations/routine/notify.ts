// The webhook and the heartbeat. Their URLs are secrets, so no error quotes them, nor an answer that might.
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { maskSecrets, privateCaFix, textOf, WebRefusal, type WebRequest, webRequest } from '../../lib/index.js';
import type { Alerts } from '../../platforms/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import type { ProblemEvent } from './events.js';

const ANSWER_MS = 10_000;
const LONGEST_URL = 4_096;
/** Slack advises 4,000 characters for a whole message. */
const LONGEST_TEXT = 1_500;

/** One of the reasons why a request fails. */
export const UNKNOWN_CA = 'its certificate is from a CA that is not trusted';

export const TEST_MESSAGE = 'this is a test message; problems will be posted here';

export const WEBHOOK_FORMATS = ['json', 'slack'] as const;

export interface Webhook {
  readonly url: string;
  readonly format: (typeof WEBHOOK_FORMATS)[number];
}

/** Slack's incoming webhooks reject a message without `text`. Its other URLs may expect other fields. */
export function defaultFormat(url: string): Webhook['format'] {
  return /^https:\/\/hooks\.slack\.com\/services\//i.test(url) ? 'slack' : 'json';
}

export function isWebUrl(text: string): boolean {
  return text.length <= LONGEST_URL && /^https?:\/\/\S+$/.test(text) && URL.canParse(text);
}

/** The URL in the file of this option. @throws QuorateError `QRT-NOTIFY` */
export async function readUrl(option: string, file: string): Promise<string> {
  // The user may have given the URL in place of a file name.
  const refusal = (why: string) =>
    new QuorateError(
      'QRT-NOTIFY',
      `the file of ${option} ${why}`,
      `Specify a file that holds one https:// or http:// URL of at most ${LONGEST_URL} bytes, and that only you can read.`,
    );
  const bytes = await buffer(createReadStream(file, { end: LONGEST_URL })).catch((error: NodeJS.ErrnoException) => {
    throw refusal(`cannot be read (${error.code})`);
  });
  const url = bytes.length > LONGEST_URL ? '' : textOf(bytes).trim();
  if (isWebUrl(url)) return url;
  throw refusal('does not hold a URL');
}

/** @returns why it failed; null if it was accepted */
export function post(webhook: Webhook, environment: string, event: ProblemEvent): Promise<string | null> {
  const shown = { environment, ...masked(event) };
  return postEither(webhook, shown, chatText(environment, shown));
}

/** The same for the cloud's topic. */
export function publish(alerts: Alerts, environment: string, event: ProblemEvent): Promise<string | null> {
  const { message, fix } = masked(event);
  const headline = headlineOf(environment, event);
  const text = event.event === 'resolved' ? headline : `${headline}\n\n${message}\n${fix}`;
  return alerts.post(headline, text).then(() => null, reasonOf);
}

function masked(event: ProblemEvent): ProblemEvent {
  const brief = (text: string) => maskSecrets(text).slice(0, LONGEST_TEXT);
  return { ...event, message: brief(event.message), fix: brief(event.fix) };
}

function headlineOf(environment: string, { event, code, severity }: ProblemEvent): string {
  if (event === 'resolved') return `${environment}: ${code} is resolved`;
  return `${severity === 'warning' ? `Advice for ${environment}` : `${environment} needs attention`}: ${code}`;
}

/** Posts a message that reports no problem. @returns why it failed; null if it was accepted */
export function postTest(webhook: Webhook, environment: string): Promise<string | null> {
  const message = TEST_MESSAGE;
  const json = { environment, event: 'test', message, time: new Date().toISOString() };
  return postEither(webhook, json, `${environment}: ${message}`);
}

function postEither({ url, format }: Webhook, json: object, text: string): Promise<string | null> {
  const body = JSON.stringify(format === 'json' ? json : { text });
  return send({ method: 'POST', url, headers: { 'content-type': 'application/json' }, body });
}

/** @returns why it failed; null if it was accepted */
export function ping(url: string): Promise<string | null> {
  return send({ url });
}

/** In a code block, and without `<`, neither Slack nor Mattermost makes a mention out of an engine's message. */
function chatText(environment: string, event: ProblemEvent): string {
  const [{ message, fix }, headline] = [event, headlineOf(environment, event)];
  if (event.event === 'resolved') return headline;
  const text = `${message}\n${fix}`.replaceAll('`', "'").replaceAll('<', '‹').replaceAll('>', '›');
  return `${headline}\n\`\`\`\n${text}\n\`\`\``;
}

async function send(request: WebRequest): Promise<string | null> {
  try {
    (await webRequest({ ...request, attempts: 1, deadlineMs: ANSWER_MS })).destroy();
    return null;
  } catch (error) {
    if (privateCaFix(error)) return UNKNOWN_CA;
    return error instanceof WebRefusal
      ? `HTTP ${error.status}`
      : ((error as NodeJS.ErrnoException).code ?? 'no answer');
  }
}
