import { selectors } from './scrape.js';

/** The alerts about a machine's resources, before they run out. */
export function resourceAlerts(environment: string) {
  const { of } = selectors(environment);
  const free = of('quorate_disk_free_bytes');
  const [inodes, memory] = [of('quorate_disk_free_inodes'), of('quorate_memory_available_bytes')];
  return [
    {
      name: 'QuorateDiskFull',
      severity: 'critical',
      when: `${free} < 2 * 1024 ^ 3 and ${free} < 0.05 * ${of('quorate_disk_size_bytes')}`,
      during: '5m',
      summary: 'The disk of {{ $labels.node }} has {{ $value | humanize1024 }}B left',
      meaning: 'With a full disk the node cannot store writes. If that happens to a majority, the cluster stops.',
      guide: 'monitoring.md#low-disk-space',
    },
    {
      name: 'QuorateDiskFilling',
      severity: 'warning',
      when: `${free} < 4 * (${free} offset 6h - ${free})`,
      during: '1h',
      summary: 'The disk of {{ $labels.node }} is full within a day',
      meaning: 'That is the rate of the last six hours. All nodes write the same data, so the others may follow.',
      guide: 'monitoring.md#low-disk-space',
    },
    {
      name: 'QuorateInodesLow',
      severity: 'warning',
      when: `${inodes} < 10000 and ${inodes} < 0.05 * ${of('quorate_disk_inodes')}`,
      during: '5m',
      summary: 'The disk of {{ $labels.node }} has {{ $value }} inodes left',
      meaning:
        'Without one, the node creates no file: it takes no snapshot, and is lost to the quorum at its next restart.',
      guide: 'monitoring.md#low-disk-space',
    },
    {
      name: 'QuorateMemoryLow',
      severity: 'warning',
      when: `${memory} < 512 * 1024 ^ 2 and ${memory} < 0.05 * ${of('quorate_memory_bytes')}`,
      during: '5m',
      summary: 'The machine of {{ $labels.node }} has {{ $value | humanize1024 }}B of memory left',
      meaning: 'When it runs out, the engine may be killed, and the quorum is without it.',
      guide: 'monitoring.md#low-memory',
    },
  ] as const;
}
