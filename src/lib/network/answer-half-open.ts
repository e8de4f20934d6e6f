import type { Server } from 'node:http';

/**
 * Makes an HTTP server of Node answer a client that closes its sending side after its request, as `nc -N` does. By
 * default, it closes the connection at once. The setting has no option in `createServer`.
 */
export function answerHalfOpen(server: Server): void {
  Object.assign(server, { httpAllowHalfOpen: true });
}
