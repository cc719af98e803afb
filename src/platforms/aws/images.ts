import { join } from 'node:path';
import { openEc2, openTunnel } from '../../cloud-clients/aws/index.js';
import { architectureOf } from '../../image/index.js';
import { cacheDirectory } from '../../lib/index.js';
import type { BakeLocation } from '../../schema/index.js';
import type { Bake, DeclaredImage, Images, ReadyImage } from '../platform.js';
import { bakeOnEc2 } from './image/bake.js';
import { bakeBucketFor } from './image/bake-bucket.js';
import type { Ec2Bake } from './image/builder-bake.js';
import { findOnEc2 } from './image/images.js';
import { amiRecipe, baseOf } from './recipe.js';

/** AMIs of the account, found by the digest in their tags. */
export const awsImages: Images = {
  assignsIds: true,
  recipe: amiRecipe,
  bake,
  find: async ({ digest, ec2: location }) => {
    const id = location && (await findOnEc2(await openEc2({ region: location.region }), digest));
    return { condition: id === null ? 'missing' : 'intact', id };
  },
  // The account vouches for its own AMIs: constructs require no signature for them.
  assertSigned: async () => undefined,
  // Every instance boots an AMI.
  assertBootable: async () => undefined,
};

/** Bakes an image on EC2 unless it exists, and copies it to the other regions that the location names. */
async function bake({ ec2, base_image_id, provision }: DeclaredImage, baker: Bake): Promise<ReadyImage> {
  if (ec2 === null) throw new Error('an image of the form ami needs the attribute ec2');
  const location = withoutReferences(ec2);
  const { region, instance_connect: way } = location;
  const request: Ec2Bake = {
    ...baker,
    ec2: await openEc2({ region }),
    copies: await Promise.all(location.copies.map((copy) => openEc2({ region: copy }))),
    location: {
      subnetId: location.subnet_id ?? undefined,
      securityGroupIds: location.security_group_ids,
      instanceType: location.instance_type,
      publicAddress: location.public_address,
      dial: way ? (address) => openTunnel({ region }, { id: way.id, dnsName: way.dns_name }, address) : undefined,
      tags: location.tags,
    },
    base: baseOf(base_image_id, architectureOf(baker.inputs), baker.inputs.machine),
    staging: bakeBucketFor(location, baker.store),
    images: join(baker.images, 'ec2'),
    cache: cacheDirectory(),
    provision,
  };
  const { imageId, baked } = await bakeOnEc2(request);
  return { path: imageId, baked };
}

/**
 * Outside of Terraform, a network that the stack itself creates has no id: the builder then uses the account's default
 * network.
 */
function withoutReferences(location: BakeLocation): BakeLocation {
  if (!JSON.stringify([location.subnet_id, location.security_group_ids, location.instance_connect]).includes('${'))
    return location;
  return { ...location, subnet_id: null, security_group_ids: [], instance_connect: null };
}
