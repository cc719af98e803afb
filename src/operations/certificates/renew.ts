import type { ClusterAccess } from '../../cluster/index.js';
import { type ClusterMember, type ClusterSpec, configureAll, identityOf, membersOf } from '../../cluster/index.js';
import { bundle, chainOf, namesCertificate } from '../../custody/index.js';
import { QuorateError } from '../../schema/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';

/**
 * Renews the certificates of the nodes, one node after the other; each keeps its own key. Engines read a new
 * certificate without a restart, so that no vote and no connection is lost. The engine does not have to answer, so that
 * this also works when the certificates have expired.
 *
 * @param node id of one node, or null for all
 * @param renewNames has a certificate for the stack's own names available, a new one when it is due
 */
export function renewCertificatesJob(
  node: string | null,
  renewNames: (spec: ClusterSpec, progress: (line: string) => void) => Promise<unknown>,
): Preparation<readonly RenewedCertificate[]> {
  return async ({ spec }): Promise<Job<readonly RenewedCertificate[]>> => {
    const members = membersOf(spec).filter(({ machine_id }) => node === null || machine_id === node);
    if (members.length === 0) throw unknownNode(spec, node ?? 'any node');
    const renewed: RenewedCertificate[] = [];
    const names = spec.names_certificate === null || node !== null ? undefined : spec.names?.[0];
    const forNames = (name: string): JobStep => ({
      step: { type: 'keep-names-renewed', names: name },
      reason: 'another CA issues it; nodes get a new one when it is due',
      run: async ({ access, lock, progress }) => {
        await lock.assertHeld();
        await renewNames(spec, progress);
        await configureAll(
          { access, spec },
          members.map(({ machine_id }) => machine_id),
        );
        const kept = await namesCertificate(access.working);
        if (!kept) return;
        const { serial, not_after } = chainOf(kept);
        renewed.push({ node: name, serial, not_after });
      },
    });
    const forNodes = members.map(
      (member): JobStep => ({
        step: { type: 'renew-certificate', node: member.machine_id },
        reason: 'the node gets a new certificate for its own key, which never leaves it',
        run: async ({ access, lock }) => {
          await lock.assertHeld();
          renewed.push(await certify(access, spec, member));
        },
      }),
    );
    return { steps: names === undefined ? forNodes : [forNames(names), ...forNodes], conclude: async () => renewed };
  };
}

function unknownNode(spec: ClusterSpec, node: string): QuorateError {
  const ids = membersOf(spec).map(({ machine_id }) => machine_id);
  return new QuorateError(
    'QRT-NOT-DESIRED',
    `${node} is not a node of the stack, whose nodes are ${ids.join(', ')}`,
    `\`quorate status ${spec.environment}\` lists the nodes. Nothing was changed.`,
  );
}

/** A certificate that replaced another one. */
export interface RenewedCertificate {
  readonly node: string;
  readonly serial: string;
  /** ISO 8601. */
  readonly not_after: string;
}

/**
 * Has the CA that signs now certify the key of a node, and tells the node which CAs to trust. Its engine
 * reads both without a restart, and does not have to answer. Can be repeated.
 */
export async function certify(
  { platform, signer }: Pick<ClusterAccess, 'platform' | 'signer'>,
  spec: ClusterSpec,
  member: ClusterMember,
): Promise<RenewedCertificate> {
  const { machine_id } = member;
  const agent = await platform.agent(machine_id);
  const { csr } = await agent.certificateRequest();
  const signed = await signer.signServer(csr, identityOf(spec, member));
  const authorities = await signer.authorities();
  await agent.enrol({
    certificate: signed.certificate,
    server_ca: bundle(authorities.server),
    client_ca: bundle(authorities.client),
  });
  const { certificate } = await agent.status();
  if (certificate) return { node: machine_id, serial: certificate.serial, not_after: certificate.not_after };
  throw new QuorateError(
    'QRT-NOT-REACHED',
    `${machine_id} was sent a certificate, but reports none`,
    `Check \`quorate logs ${spec.environment} ${machine_id}\`, then run it again.`,
  );
}
