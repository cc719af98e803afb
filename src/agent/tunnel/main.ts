import { batchedStream } from '../../lib/batched-stream.js';
import { TUNNEL_GREETING } from '../../protocol/index.js';
import { serveTunnel } from './serve.js';

// An operator's SSH session runs this on a server whose nodes have no SSH server of their own. It ends with its input.

process.stdout.write(TUNNEL_GREETING);
process.stdin.once('end', () => process.exit(0));
serveTunnel(batchedStream(process.stdin, process.stdout).once('close', () => process.exit(0)));
