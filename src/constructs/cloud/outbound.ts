import type { TerraformResource } from 'cdktf';
import type { Egress } from '../placement.js';
import type { CloudPlatformProps } from './props.js';

/**
 * Declares the way to the internet at most once: now for the option `outboundHttps`, or later for a login.
 *
 * @returns with `made`, what the option has declared
 * @internal
 */
export function outboundHttpsOf(
  { outboundHttps }: CloudPlatformProps,
  declare: () => readonly TerraformResource[],
): Egress & { readonly made: readonly TerraformResource[] } {
  let declared = outboundHttps ? declare() : undefined;
  return {
    made: declared ?? [],
    allowHttps: () => {
      declared ??= declare();
    },
  };
}
