import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { newSshKeyPair } from '../../../../../src/channel/index.js';
import { nspawnBuilders } from '../../../../../src/drivers/index.js';
import type { Builder } from '../../../../../src/image/machine/bake.js';
import { findings } from '../../../../../src/image/machine/hygiene.js';
import { ImageNames, refusal } from '../../../aws/image-names.js';
import { type Answer, type Question, Trouble } from '../../../aws/trouble.js';
import { asAmazonHasIt } from './as-amazon-has-it.js';

interface Real {
  readonly home: string;
  readonly builder: Builder;
  readonly hostKey: string;
}

/** What the emulator forgets of an image. Instances, their images and copies inherit it. */
interface Traits {
  readonly architecture: string;
  readonly rootDevice: string;
}

type Pass = (question: Question) => Promise<Answer>;

/**
 * A proxy before the emulator, with a real machine behind every builder. It corrects where the emulator differs from
 * EC2: the emulator ignores client tokens, has no console output, accepts an image's name twice, refuses to tag
 * snapshots with their image, and drops the tags of copies. When a machine is created, the proxy also does what
 * cloud-init does on EC2.
 */
export class EmulatedRegion {
  readonly machines = new Map<string, Real>();
  /** What each builder's disk still had that must not be in an image, at the time when the image was created. */
  readonly found: string[][] = [];
  readonly #launched = new Map<string, { readonly data: string; readonly answer: Answer }>();
  /** By the id of an image, or of an instance that was started from one. */
  readonly #traits = new Map<string, Traits | undefined>();
  readonly #names = new ImageNames();
  readonly #front: Trouble;

  constructor(
    emulator: string,
    private readonly dir: string,
    private readonly base: string,
  ) {
    this.#front = new Trouble(emulator, (question, pass) => this.#answer(question, pass));
  }

  listen(): Promise<string> {
    return this.#front.listen();
  }

  async close(): Promise<void> {
    for (const id of this.machines.keys()) await this.#remove(id);
    await this.#front.close();
  }

  async #answer(question: Question, pass: Pass): Promise<Answer> {
    const asked = new URLSearchParams(question.body.toString());
    const id = asked.get('InstanceId') ?? asked.get('InstanceId.1') ?? '';
    switch (asked.get('Action')) {
      case 'RunInstances':
        return await this.#launch(asked, question, pass);
      case 'GetConsoleOutput':
        return xml(`<GetConsoleOutputResponse><output>${this.#console(id)}</output></GetConsoleOutputResponse>`);
      case 'StopInstances':
        await this.machines.get(id)?.builder.powerOff();
        return await pass(question);
      case 'TerminateInstances':
        await this.#remove(id);
        return await pass(question);
      case 'CreateImage':
        this.found.push(await findings(this.machines.get(id)?.builder.root ?? ''));
        return this.#note((await this.#names.make(question, pass)).answer, this.#traits.get(id));
      case 'RegisterImage':
        return this.#note(await pass(question), {
          architecture: asked.get('Architecture') ?? 'i386',
          rootDevice: asked.get('RootDeviceName') ?? '',
        });
      case 'DescribeImages':
        return this.#described(await pass(question));
      case 'CopyImage':
        return this.#note(
          (await this.#names.make(question, pass)).answer,
          this.#traits.get(asked.get('SourceImageId') ?? ''),
        );
      default:
        return await pass(question);
    }
  }

  async #launch(asked: URLSearchParams, question: Question, pass: Pass): Promise<Answer> {
    const token = asked.get('ClientToken') ?? '';
    const data = asked.get('UserData') ?? '';
    const known = this.#launched.get(token);
    if (known) return known.data === data ? known.answer : refusal('IdempotentParameterMismatch');
    const hostKey = await newSshKeyPair('');
    const home = join(this.dir, `builder-${this.#launched.size}`);
    mkdirSync(home);
    const authorizedKey = /"ssh_authorized_keys":\["([^"]+)"\]/.exec(Buffer.from(data, 'base64').toString())?.[1] ?? '';
    const request = { lower: this.base, home, hostKey: hostKey.privateKey, authorizedKey };
    const builder = await nspawnBuilders.boot(request);
    await asAmazonHasIt(builder.root);
    asked.set('NetworkInterface.1.PrivateIpAddress', builder.host);
    const answer = await pass({ ...question, body: Buffer.from(asked.toString()) });
    const id = /<instanceId>(i-[0-9a-f]+)</.exec(answer.body.toString())?.[1] ?? '';
    this.machines.set(id, { home, builder, hostKey: hostKey.publicKey });
    this.#traits.set(id, this.#traits.get(asked.get('ImageId') ?? ''));
    this.#launched.set(token, { data, answer });
    return answer;
  }

  #note(answer: Answer, traits: Traits | undefined): Answer {
    const [, image] = /<imageId>([^<]+)/.exec(answer.body.toString()) ?? [];
    if (image) this.#traits.set(image, traits);
    return answer;
  }

  #described({ body, status }: Answer): Answer {
    const described = body
      .toString()
      .replace(/<(architecture|rootDeviceName)(\s*\/>|>[^<]*<\/\1>)/g, '')
      .replace(/<imageId>([^<]+)<\/imageId>/g, (element, image: string) => {
        const traits = this.#traits.get(image);
        if (traits === undefined) return element;
        return `${element}<architecture>${traits.architecture}</architecture><rootDeviceName>${traits.rootDevice}</rootDeviceName>`;
      });
    return { ...xml(described), status };
  }

  #console(id: string): string {
    const { hostKey = '' } = this.machines.get(id) ?? {};
    const text = `-----BEGIN SSH HOST KEY KEYS-----\r\n${hostKey.trim()} root@ip\r\n-----END SSH HOST KEY KEYS-----\r\n`;
    return Buffer.from(text).toString('base64');
  }

  async #remove(id: string): Promise<void> {
    const machine = this.machines.get(id);
    this.machines.delete(id);
    if (machine) await nspawnBuilders.remove(machine.home);
  }
}

function xml(body: string): Answer {
  return { status: 200, headers: { 'content-type': 'text/xml' }, body };
}
