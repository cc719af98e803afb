import { createHash } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { imageOf } from '../../../../src/cloud-clients/aws/ec2-answers.js';
import { openEc2, openSigningKeys } from '../../../../src/cloud-clients/aws/index.js';
import { type Answer, refusal, Trouble } from '../../../support/aws/trouble.js';

/** A service that refuses what Amazon refuses and the emulator accepts. */
async function service(answer: (body: string) => Answer) {
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'test').stubEnv('AWS_SECRET_ACCESS_KEY', 'test').stubEnv('AWS_PROFILE', undefined);
  const server = new Trouble('', async ({ body }) => answer(body.toString()));
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await server.close();
  });
  return { region: 'eu-west-1', endpoint: await server.listen() };
}

const ec2Error = (code: string): Answer => ({
  status: 400,
  headers: {},
  body: `<Response><Errors><Error><Code>${code}</Code><Message>No.</Message></Error></Errors></Response>`,
});
const consoleOf = async (answer: (body: string) => Answer) =>
  (await openEc2(await service(answer))).consoleOutput('i-1');

test('the console of an instance on Xen is read without asking for its latest output', async () => {
  const body = `<GetConsoleOutputResponse><output>${btoa('booted')}</output></GetConsoleOutputResponse>`;
  const onXen = (asked: string) =>
    asked.includes('Latest') ? ec2Error('UnsupportedOperation') : { status: 200, headers: {}, body };
  expect(await consoleOf(onXen)).toBe('booted');
});

test('the console of an instance that EC2 does not know yet is empty, and other refusals are errors', async () => {
  expect(await consoleOf(() => ec2Error('InvalidInstanceID.NotFound'))).toBe('');
  await expect(consoleOf(() => ec2Error('UnauthorizedOperation'))).rejects.toMatchObject({ code: 'QRT-AWS' });
});

test.each([
  ['transient', 'pending'],
  ['invalid', 'failed'],
  ['error', 'failed'],
] as const)('an image in the state %s counts as %s', (State, state) => {
  expect(imageOf({ ImageId: 'ami-1', State })).toMatchObject({ state });
});

test.each([4096, 4097])('KMS signs the SHA-256 of a message of %i bytes', async (length) => {
  const hash = (bytes: Buffer) => createHash('sha256').update(bytes).digest();
  // In place of a signature it returns what it would sign.
  const kms = await service((body) => {
    const { Message, MessageType } = JSON.parse(body);
    const sent = Buffer.from(Message, 'base64');
    if (sent.length > 4096) return refusal('ValidationException');
    const Signature = (MessageType === 'DIGEST' ? sent : hash(sent)).toString('base64');
    return { status: 200, headers: {}, body: JSON.stringify({ Signature }) };
  });
  const message = Buffer.alloc(length, 7);
  expect(Buffer.from(await (await openSigningKeys(kms)).sign('alias/key', message))).toEqual(hash(message));
});
