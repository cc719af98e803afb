/** The kind of machines that labs have in this run. Long shards repeat suites on real machines. */
export const MACHINES = process.env['QUORATE_TEST_MACHINES'] === 'nspawn' ? 'nspawn' : 'process';
/** Whether labs have real machines. */
export const REAL = MACHINES === 'nspawn';

/** The kind of stock servers in this run. */
export const SERVERS = process.env['QUORATE_TEST_SERVERS'] === 'qemu' ? 'qemu' : 'nspawn';
