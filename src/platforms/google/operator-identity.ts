import { googleToken } from '../../cloud-clients/google/index.js';
import { type EngineIdentity, googleIdentity } from '../../engine/index.js';
import type { SealConfiguration } from '../../schema/index.js';
import { OPERATOR_TOKEN_MS } from '../machines/cloud.js';

/** The operator's own login takes the place of the machines' service account. */
export function operatorIdentity(seal: SealConfiguration): EngineIdentity {
  if (seal.type !== 'gcpckms') throw new Error(`Google Cloud has no key for the seal ${seal.type}`);
  const token = async () => ({ token: await googleToken(), expires: Date.now() + OPERATOR_TOKEN_MS });
  return googleIdentity(seal.project, 'operator', token);
}
