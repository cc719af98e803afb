/** Formats milliseconds as seconds with this many decimals. */
export function seconds(ms: number, decimals = 1): string {
  return `${(ms / 1000).toFixed(decimals)} s`;
}

/** Formats milliseconds in the largest unit of which they make at least two: `90 s`, `45 min`, `2.5 h`, `3 days`. */
export function duration(ms: number): string {
  const minutes = ms / 60_000;
  if (minutes < 2) return seconds(ms, 0);
  if (minutes < 120) return `${Math.round(minutes)} min`;
  const hours = minutes / 60;
  return hours < 48 ? `${Number(hours.toFixed(1))} h` : `${Number((hours / 24).toFixed(1))} days`;
}

const UNIT_SECONDS = { d: 86_400, h: 3_600, ms: 1e-3, m: 60, s: 1, us: 1e-6, µs: 1e-6, ns: 1e-9 };
const PART = new RegExp(`(\\d+(?:\\.\\d+)?)(${Object.keys(UNIT_SECONDS).join('|')})`, 'gy');

/** The seconds in a duration as the engines read it: `90`, `200ms`, `1.5h`, `24h0m0s` or `7d`. NaN for any other text. */
export function parseDuration(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  const parts = [...text.matchAll(PART)];
  if (text === '' || parts.map(([part]) => part).join('') !== text) return Number.NaN;
  return parts.reduce(
    (sum, [, count, unit]) => sum + Number(count) * UNIT_SECONDS[unit as keyof typeof UNIT_SECONDS],
    0,
  );
}

/** The same for Quorate's own options, which take a whole number and one of s, m, h and d. */
export function secondsOf(period: string): number {
  return /^\d{1,6}[smhd]$/.test(period) ? parseDuration(period) : Number.NaN;
}

/** Whole seconds in the form that {@link secondsOf} reads, with the largest unit that fits. */
export function periodOf(count: number): string {
  const unit = (['d', 'h', 'm'] as const).find((one) => count % UNIT_SECONDS[one] === 0) ?? 's';
  return `${count / UNIT_SECONDS[unit]}${unit}`;
}
