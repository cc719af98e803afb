import { Duplex } from 'node:stream';
import { TUNNEL_GREETING } from '../../protocol/index.js';
import { serveTunnel } from './serve.js';

// An operator's SSH session runs this on a server whose nodes have no SSH server of their own. It ends with its input.

process.stdout.write(TUNNEL_GREETING);
process.stdin.once('end', () => process.exit(0));
serveTunnel(Duplex.from({ readable: process.stdin, writable: process.stdout }).once('close', () => process.exit(0)));
