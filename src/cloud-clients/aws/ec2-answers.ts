import type { Image, Instance, Tag } from '@aws-sdk/client-ec2';
import * as z from 'zod';
import type { Ec2Image, Ec2Instance, Tags } from './ec2.js';

const state = z.enum(['pending', 'running', 'stopping', 'stopped', 'shutting-down', 'terminated']);
/** An image that is `invalid` or in `error` never becomes available either. */
const imageState = z.enum(['pending', 'available', 'failed']).catch('failed');

/** Converts an instance from an answer of EC2. @throws Error when it has no id or an unknown state. */
export function instanceOf(sent: Instance): Ec2Instance {
  return {
    id: required('an id', sent.InstanceId),
    state: state.parse(sent.State?.Name),
    privateAddress: sent.PrivateIpAddress ?? null,
    publicAddress: sent.PublicIpAddress ?? null,
    zone: sent.Placement?.AvailabilityZone ?? '',
    imageId: sent.ImageId ?? '',
    tags: tagsOf(sent.Tags),
  };
}

export function imageOf(sent: Image): Ec2Image {
  const shown = sent.State ?? 'pending';
  const root = sent.BlockDeviceMappings?.find(({ DeviceName }) => DeviceName === sent.RootDeviceName);
  return {
    id: required('an id', sent.ImageId),
    name: sent.Name ?? '',
    state: shown === 'transient' ? 'pending' : imageState.parse(shown),
    reason: sent.StateReason?.Message ?? null,
    createdAt: sent.CreationDate ?? '',
    rootDevice: sent.RootDeviceName ?? '',
    rootSize: root?.Ebs?.VolumeSize ?? 0,
    architecture: sent.Architecture ?? '',
    snapshotIds: (sent.BlockDeviceMappings ?? []).flatMap(({ Ebs }) => Ebs?.SnapshotId ?? []),
    tags: tagsOf(sent.Tags),
  };
}

/** A value that an answer has to contain. @throws Error when it is missing */
export function required<T>(what: string, value: T | undefined): T {
  if (value === undefined) throw new Error(`EC2 answered without ${what}`);
  return value;
}

export function tagList(tags: Tags): Tag[] {
  return Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));
}

/** Filters that match resources with all of these tags. */
export function tagFilters(tags: Tags): { Name: string; Values: string[] }[] {
  return Object.entries(tags).map(([key, value]) => ({ Name: `tag:${key}`, Values: [value] }));
}

function tagsOf(tags: readonly Tag[] = []): Tags {
  return Object.fromEntries(tags.map(({ Key = '', Value = '' }) => [Key, Value]));
}
