import { outwardProxy } from '../schema/index.js';

/**
 * A proxy through which the nodes reach outside services: a cloud's key service, object storage, and
 * services that plugins of the engine call by HTTPS.
 */
export interface ProxyProps {
  /**
   * `http://host:port`. A login is rejected, because the Terraform state would hold it. Nodes get it as `HTTPS_PROXY`.
   */
  readonly url: string;
  /**
   * Names, domains (`.example.net`) and networks (`10.0.0.0/8`) that nodes reach without the proxy, for example private
   * endpoints of a cloud. Nodes get them as `NO_PROXY`, together with the addresses of the cluster itself.
   * @default only the cluster's own addresses
   */
  readonly except?: readonly string[];
}

/** @throws Error when the URL or an exception has another form. */
export function proxyOf({ url, except = [] }: ProxyProps): { url: string; except: string[] } {
  const { data, error } = outwardProxy.safeParse({ url, except });
  if (data) return data;
  const where = error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; ');
  throw new Error(`The proxy cannot be used: ${where}`);
}
