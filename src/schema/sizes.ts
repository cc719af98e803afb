const UNIT_BYTES = { KiB: 1024, MB: 1e6, MiB: 1024 ** 2 };

/** A size for people, such as `12 MB`. @param round by default up, so that a needed size is never understated */
export function sizeIn(
  bytes: number,
  unit: keyof typeof UNIT_BYTES,
  round: (count: number) => number | string = Math.ceil,
): string {
  return `${round(bytes / UNIT_BYTES[unit])} ${unit}`;
}
