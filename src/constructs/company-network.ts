import { caCertificates, certificatesIn, type OutwardProxy, outwardProxy } from '../schema/index.js';

/**
 * A proxy for outbound HTTPS: to a cloud's APIs, object storage, webhooks, and services that the engine and its
 * plugins call.
 */
export interface ProxyProps {
  /**
   * `http://host:port`. A login is rejected, because the Terraform state would hold it. Programs get it as `HTTPS_PROXY`.
   */
  readonly url: string;
  /**
   * Names, domains (`.example.net`) and networks (`10.0.0.0/8`) that are reached without the proxy, for example private
   * endpoints of a cloud. Programs get them as `NO_PROXY`, together with the addresses of the cluster itself.
   * @default only the cluster's own addresses
   */
  readonly except?: readonly string[];
}

/** @internal */
export interface NetworkAttributes {
  readonly proxy?: OutwardProxy;
  readonly caCertificates?: string;
}

/**
 * @throws Error when an option has another form
 * @internal
 */
export function networkOf(props: { readonly proxy?: ProxyProps; readonly caCertificates?: string }): NetworkAttributes {
  return {
    ...(props.proxy && { proxy: proxyOf(props.proxy) }),
    ...(props.caCertificates !== undefined && { caCertificates: casOf(props.caCertificates) }),
  };
}

/** Errors do not show the text, which may contain a key. */
function casOf(text: string): string {
  if (text.includes('PRIVATE KEY')) throw new Error('caCertificates contains a private key: give only certificates');
  const pems = readable(text);
  if (pems.length === 0 || pems.length !== text.match(/-----BEGIN /g)?.length) {
    throw new Error(
      "caCertificates is PEM text with complete certificates, not a path: for example readFileSync('ca.pem', 'utf8')",
    );
  }
  const { data, error } = caCertificates.safeParse(pems.join(''));
  if (error) throw new Error(`caCertificates: ${error.issues[0]?.message}`);
  return data;
}

function readable(text: string): string[] {
  try {
    return certificatesIn(text).map(String);
  } catch {
    return [];
  }
}

/** @throws Error when the URL or an exception has another form. */
function proxyOf({ url, except = [] }: ProxyProps): OutwardProxy {
  const { data, error } = outwardProxy.safeParse({ url, except });
  if (data) return data;
  const where = error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; ');
  throw new Error(`The proxy cannot be used: ${where}`);
}
