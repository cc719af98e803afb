import {
  DefaultTokenResolver,
  StringConcat,
  type TerraformDataSource,
  type TerraformResource,
  TerraformStack,
  Token,
  Tokenization,
} from 'cdktf';
import type { Construct } from 'constructs';

/** A construct of a security group or a managed prefix list, or of its data source. */
export type PeerConstruct = (TerraformResource | TerraformDataSource) & { readonly id: string };

/** Who may connect: a {@link Peer}, such a construct, or a CIDR, `sg-…` or `pl-…`. A plain token counts as a CIDR. */
export type PeerLike = Peer | PeerConstruct | string;

const RESOLVER = new DefaultTokenResolver(new StringConcat());
const KINDS: Readonly<Record<string, Peer['kind']>> = {
  aws_security_group: 'securityGroup',
  aws_default_security_group: 'securityGroup',
  aws_ec2_managed_prefix_list: 'prefixList',
};

/**
 * The other end of a connection on AWS. Use it for an ID that is a token, such as a module's output.
 *
 * @example
 * Peer.securityGroup(eks.getString('node_security_group_id'));
 */
export class Peer {
  /** A network (CIDR), /8 at the widest. */
  static network(cidr: string): Peer {
    refuseTheWorld(cidr);
    return new Peer('network', cidr);
  }

  /** The network interfaces that have the security group with this ID. */
  static securityGroup(id: string): Peer {
    return new Peer('securityGroup', id);
  }

  /** The networks of the managed prefix list with this ID. */
  static prefixList(id: string): Peer {
    return new Peer('prefixList', id);
  }

  private constructor(
    readonly kind: 'network' | 'securityGroup' | 'prefixList',
    readonly value: string,
  ) {}
}

/** @throws Error for anything else. @internal */
export function peerOf(given: PeerLike): Peer {
  if (given instanceof Peer) return given;
  if (typeof given === 'string')
    return /^sg-/.test(given)
      ? Peer.securityGroup(given)
      : /^pl-/.test(given)
        ? Peer.prefixList(given)
        : Peer.network(given);
  const kind = KINDS[given?.terraformResourceType];
  if (kind) return Peer[kind](given.id);
  throw new Error(
    `A client is a network, a security group or a prefix list, received ${given?.terraformResourceType ?? JSON.stringify(given)}`,
  );
}

/** A part of a Terraform id that stays the same whichever other peers the stack has. @internal */
export function nameOf({ value }: Peer, scope: Construct): string {
  const text = String(Tokenization.resolve(value, { scope: TerraformStack.of(scope), resolver: RESOLVER }));
  return text.replaceAll(/[^A-Za-z0-9-]+/g, '_').replaceAll(/^_|_$/g, '');
}

/** @throws Error unless it is a token, or a CIDR of /8 or less. @internal */
export function refuseTheWorld(cidr: string): void {
  const length = /^[\d.]+\/(\d{1,2})$/.exec(cidr)?.[1];
  if (Token.isUnresolved(cidr) || (length !== undefined && Number(length) >= 8)) return;
  throw new Error(`A network that may connect is written like 10.1.0.0/16, /8 at the widest, received '${cidr}'`);
}
