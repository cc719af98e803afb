import * as z from 'zod';

/** Debian and Ubuntu create this file when an update needs a reboot. */
export const REBOOT_REQUIRED = '/run/reboot-required';
/** Exists where systemd runs in a container, which does not boot the kernels in its `/boot`. */
export const IN_CONTAINER = '/run/systemd/container';

/** The operating system that a node runs on. */
export const systemState = z.object({
  /** `ID` and `VERSION_ID` of `/etc/os-release`, for example `debian 13`. */
  name: z.string(),
  /** Version of the agent's Node.js. */
  runtime: z.string(),
  /** The day of its newest package (ISO 8601); null if it is unknown. */
  packages_of: z.string().nullable(),
  reboot_pending: z.boolean(),
});
export type SystemState = z.infer<typeof systemState>;

/** The last day of free security updates, including Debian's LTS. A major version stands for its minor ones. */
const END_OF_SUPPORT: Readonly<Record<string, string>> = {
  'debian 11': '2026-08-31',
  'debian 12': '2028-06-30',
  'debian 13': '2030-06-30',
  'ubuntu 22.04': '2027-04-30',
  'ubuntu 24.04': '2029-04-30',
  'ubuntu 26.04': '2031-04-30',
  'rhel 9': '2032-05-31',
  'almalinux 9': '2032-05-31',
  'rocky 9': '2032-05-31',
  'amzn 2023': '2029-06-30',
  'Node.js 24': '2028-04-30',
};

/** When the support of the system and of the runtime ends, as far as that is known. */
export function endsOfSupport({ name, runtime }: SystemState) {
  const parts = [
    { part: 'system', name },
    { part: 'runtime', name: `Node.js ${Number.parseInt(runtime, 10)}` },
  ] as const;
  return parts.flatMap((one) => {
    const end = END_OF_SUPPORT[one.name] ?? END_OF_SUPPORT[one.name.replace(/\..*/, '')];
    return end === undefined ? [] : { ...one, end };
  });
}
