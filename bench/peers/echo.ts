import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

/** A bare server of Node, in a process of its own. */
export interface Echo extends AsyncDisposable {
  readonly url: string;
  readonly pid: number;
}

/** Starts a server that echoes JSON. */
export function startEcho(): Promise<Echo> {
  return start('http', 'echo-server.ts', []);
}

/** Starts a server with the I/O of a vault. @param pemFile its key and certificate */
export function startFloor(
  pemFile: string,
  folder: string,
  protocol: 'http/1.1' | 'h2' = 'http/1.1',
): Promise<Echo> {
  return start('https', 'floor-server.mjs', [pemFile, folder, protocol]);
}

async function start(scheme: string, file: string, args: readonly string[]): Promise<Echo> {
  const program = fileURLToPath(new URL(file, import.meta.url));
  const child = spawn(process.execPath, [program, ...args], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const [port] = (await once(child.stdout, 'data')) as [Buffer];
  return {
    url: `${scheme}://127.0.0.1:${Number(port.toString())}`,
    pid: child.pid ?? 0,
    async [Symbol.asyncDispose]() {
      const ended = once(child, 'exit');
      child.stdin.end();
      await ended;
    },
  };
}
