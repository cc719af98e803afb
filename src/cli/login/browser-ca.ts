import { join } from 'node:path';
import { identityOf, membersOf } from '../../cluster/index.js';
import { bundle, constrainedAnchor, namesOfAll } from '../../custody/index.js';
import { writeFileAtomically } from '../../lib/index.js';
import type { Deployed } from '../day-two.js';

/** Writes the cluster's CA for browsers, limited to the names of the current nodes, and returns the file. */
export async function publishBrowserCa({ environment, spec }: Deployed): Promise<string> {
  const names = namesOfAll(membersOf(spec).map((member) => identityOf(spec, member)));
  const { server } = await environment.signer.authorities();
  const anchors = await Promise.all(server.map((authority) => constrainedAnchor(authority, names)));
  const file = join(environment.paths.home, 'browser-ca.pem');
  await writeFileAtomically(file, bundle(anchors), { mode: 0o644 });
  return file;
}
