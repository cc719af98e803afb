// Shows every Node.js process of the simulated Mac what it would see on macOS.
const { syncBuiltinESMExports } = require('node:module');
const net = require('node:net');
const os = require('node:os');

const SOCKET_PATH_LIMIT = 103;

Object.defineProperty(process, 'platform', { value: 'darwin' });
// Children get this file too, also with an empty environment.
process.execPath = process.env.MAC_NODE;
process.argv[0] = process.env.MAC_NODE;
os.platform = () => 'darwin';
os.type = () => 'Darwin';

// On Linux, Node.js reads these from /proc.
const heap = () => require('node:v8').getHeapStatistics();
const rss = () => heap().total_physical_size;
process.memoryUsage = Object.assign(
  () => ({ rss: rss(), heapTotal: heap().total_heap_size, heapUsed: heap().used_heap_size, external: 0 }),
  { rss },
);

function assertPossible(args) {
  const [first] = args.flat();
  const path = typeof first === 'string' && Number.isNaN(Number(first)) ? first : first?.path;
  if (typeof path !== 'string' || (Buffer.byteLength(path) <= SOCKET_PATH_LIMIT && !path.startsWith('\0'))) return;
  throw Object.assign(new Error(`EINVAL: macOS has no such socket: ${path}`), { code: 'EINVAL' });
}

for (const [prototype, name] of [
  [net.Server.prototype, 'listen'],
  [net.Socket.prototype, 'connect'],
]) {
  const real = prototype[name];
  prototype[name] = function (...args) {
    assertPossible(args);
    return real.apply(this, args);
  };
}
syncBuiltinESMExports();
