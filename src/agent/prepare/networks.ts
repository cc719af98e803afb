// The networks that a machine's packet filter admits. Only root changes them.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { writeDurably } from '../../lib/atomic-file.js';
import { readAtMost } from '../../lib/read-at-most.js';
import {
  type AdmittedNetworks,
  admittedNetworks,
  identityDocument,
  isWithin,
  PORTS,
  reasonOf,
} from '../../protocol/index.js';
import { machineHome } from '../home.js';

const LONGEST_REQUEST = 256 * 1024;
const SSH = 22;
/** Every user on the machine may read its identity. */
export const PUBLIC = 0o644;
export const ROOT_ENVIRONMENT = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' };

/** The commands of `nft` that replace the contents of the sets, in one transaction. */
export function networkRules({ operators, members, balancers }: AdmittedNetworks): string[] {
  return Object.entries({ operators, members, balancers }).flatMap(([set, networks]) => [
    `flush set inet quorate ${set}`,
    ...(networks.length > 0 ? [`add element inet quorate ${set} { ${networks.join(', ')} }`] : []),
  ]);
}

/**
 * Why these networks would cut the machine off; null if they would not.
 *
 * @param peers the addresses that are connected now, to SSH and to the cluster port
 */
export function lockOut(wanted: AdmittedNetworks, peers: Record<'operators' | 'members', readonly string[]>) {
  if (!peers.operators.some((address) => isWithin(address, wanted.operators)))
    return `it sees this deploy at ${peers.operators.join(' or ')}, which is not in the new operators`;
  const member = peers.members.find((address) => !isWithin(address, wanted.members));
  return member === undefined ? null : `the member ${member} is not in the new members`;
}

/** Root's side of the command `admit`: reads the networks on standard input, and answers `ok` or the reason. */
export async function answerAdmitCommand(): Promise<void> {
  process.stdout.write(await admitFrom(process.stdin).then(() => 'ok', reasonOf));
}

async function admitFrom(input: AsyncIterable<Buffer>): Promise<void> {
  const tooLarge = () => new Error(`the request has more than ${LONGEST_REQUEST} bytes`);
  const wanted = admittedNetworks.parse(JSON.parse(String(await readAtMost(input, LONGEST_REQUEST, tooLarge))));
  const file = machineHome().identity;
  const identity = identityDocument.parse(JSON.parse(readFileSync(file, 'utf8')));
  const members = peersOf(PORTS.cluster).filter((address) => address !== identity.address);
  const obstacle = lockOut(wanted, { operators: peersOf(SSH), members });
  if (obstacle !== null) throw new Error(obstacle);
  execFileSync('nft', [networkRules(wanted).join('\n')], { env: ROOT_ENVIRONMENT, stdio: 'pipe' });
  writeDurably(file, JSON.stringify({ ...identity, access: { ...identity.access, ...wanted } }), PUBLIC);
}

function peersOf(port: number): string[] {
  const args = ['-Htn', 'state', 'established', `sport = :${port}`];
  const sockets = execFileSync('ss', args, { env: ROOT_ENVIRONMENT, encoding: 'utf8' });
  return [...new Set([...sockets.matchAll(/(\d+\.\d+\.\d+\.\d+)\]?:\d+\s*$/gm)].map(([, address = '']) => address))];
}
