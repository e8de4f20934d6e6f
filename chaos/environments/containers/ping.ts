import { request } from 'node:http';

const PING_MS = 2_000;

/** Whether a container engine responds on this socket. */
export function answers(socket: string): Promise<boolean> {
  return new Promise((resolve) => {
    const input = request({ socketPath: socket, path: '/_ping', timeout: PING_MS }, (answer) => {
      answer.resume();
      resolve(answer.statusCode === 200);
    });
    input.on('timeout', () => input.destroy());
    input.on('error', () => resolve(false));
    input.end();
  });
}
