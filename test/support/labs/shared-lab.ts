import { afterAll, beforeAll, expect } from 'vitest';
import { Lab, type LabOptions } from './lab.js';
import { LabAccess, MOUNT } from './lab-access.js';

export type SharedLab = ReturnType<typeof sharedLab>;

/**
 * One cluster for all tests of the calling file or suite, with the secret `kept`. Each group of tests leaves it healthy
 * for the next.
 */
export function sharedLab(options: LabOptions) {
  const lab = Lab.create(options);
  const access = new LabAccess(lab);
  let balancer = '';
  const admin = () => access.admin(balancer);
  const put = async (secret: string, value: string) => void (await (await admin()).kv2(MOUNT).put(secret, { value }));
  const get = async (secret: string) => (await (await admin()).kv2(MOUNT).get(secret))?.data['value'];

  /** Runs a command such as `keys rotate` for this environment, and returns what it printed on standard output. */
  async function succeeds(command: string, ...args: string[]): Promise<string> {
    const { exitCode, stdout, text } = await lab.quorate([...command.split(' '), lab.environment, ...args]);
    expect(exitCode, text).toBe(0);
    return stdout;
  }

  beforeAll(async () => {
    await lab.deploy();
    balancer = await access.balancer();
    await access.prepareMount(balancer);
    await put('kept', 'from the beginning');
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  const json = async (command: string, ...args: string[]) => JSON.parse(await succeeds(command, ...args, '--json'));
  return { lab, access, balancer: () => balancer, admin, put, get, succeeds, json };
}
