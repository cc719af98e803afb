import type * as z from 'zod';
import { auditFilePath, type ClientListener, clientListener, originUrl, serverPath } from '../../schema/index.js';
import { checked } from '../checked.js';
import type { HostProps } from './props.js';

/** What a host has in place of the settings of the cluster's `certificate`. */
export type ListenerProps = Pick<HostProps, 'address' | 'tlsCertFile' | 'tlsKeyFile' | 'apiAddress'>;

/**
 * The clients' listener on one host.
 *
 * @param shared that of the cluster's `certificate`
 * @throws Error when a property of the host is invalid, or would have no effect
 */
export function listenerOn(host: ListenerProps, shared?: Partial<ClientListener>): Partial<ClientListener> | undefined {
  const hasFiles = shared?.tls_cert_file !== undefined;
  const own = (name: keyof ListenerProps, schema: z.ZodType<string | null>, applies: boolean) => {
    const what = `${name} of the host ${host.address}`;
    if (host[name] === undefined) return undefined;
    if (!applies) throw new Error(`${what} needs \`certificate: Certificate.onServers(…)\` in the cluster`);
    return checked(what, schema, host[name]);
  };
  const certificate = own('tlsCertFile', serverPath, hasFiles);
  const key = own('tlsKeyFile', serverPath, hasFiles);
  const address = own('apiAddress', hasFiles ? clientListener.shape.api_address : originUrl, shared !== undefined);
  if (shared === undefined) return undefined;
  return {
    ...shared,
    ...(certificate && { tls_cert_file: certificate }),
    ...(key && { tls_key_file: key }),
    ...(address && { api_address: address }),
  };
}

/** Sorted, so that another order replaces no node. @throws Error when a path is invalid */
export function auditFilesOf(files: readonly string[] = []): readonly string[] {
  return [...new Set(checked('auditFiles', auditFilePath.array(), files))].sort();
}
