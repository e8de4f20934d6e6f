import { readFileSync } from 'node:fs';
import { request } from 'node:http';

const TIMEOUT_MS = 30_000;

/** Label of every container and network that a run creates. Its value is unique to the run. */
export const runLabel = 'strongroom.chaos.run';

/**
 * Removes every container and network of one run from a container engine, running or not. Uses the engine's socket
 * directly, because the heal must not depend on anything that was lost with the runner.
 * @returns the number of removed objects. 0 if nothing listens on the socket, because then no containers run there.
 */
export async function removeRun(socket: string, run: string): Promise<number> {
  const filters = encodeURIComponent(JSON.stringify({ label: [`${runLabel}=${run}`] }));
  const containers = await list(socket, `/containers/json?all=true&filters=${filters}`);
  await Promise.all(
    containers.map((id) => callEngine(socket, 'DELETE', `/containers/${id}?force=true&v=true`)),
  );
  const networks = await list(socket, `/networks?filters=${filters}`);
  await Promise.all(networks.map((id) => callEngine(socket, 'DELETE', `/networks/${id}`)));
  return containers.length + networks.length;
}

/**
 * Stops an engine that a run has started, unless another run has containers there.
 * @returns whether the engine was signalled.
 */
export async function endEngine(socket: string, pidFile: string): Promise<boolean> {
  const filters = encodeURIComponent(JSON.stringify({ label: [runLabel] }));
  const others = await list(socket, `/containers/json?all=true&filters=${filters}`);
  if (others.length > 0) return false;
  try {
    const pid = Number(readFileSync(pidFile, 'utf8'));
    return pid > 1 && nameOf(pid) === 'dockerd' && process.kill(pid, 'SIGTERM');
  } catch {
    // The engine has already exited.
    return false;
  }
}

function nameOf(pid: number): string {
  return readFileSync(`/proc/${pid}/comm`, 'utf8').trim();
}

async function list(socket: string, path: string): Promise<readonly string[]> {
  const answer = await callEngine(socket, 'GET', path);
  if (answer === undefined) return [];
  return (JSON.parse(answer) as { readonly Id: string }[]).map((one) => one.Id);
}

/**
 * Returns the body of the response, or undefined if there is none or the request was refused, for example because the
 * object is already gone.
 */
function callEngine(socket: string, method: string, path: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const input = request({ socketPath: socket, method, path, timeout: TIMEOUT_MS }, (answer) => {
      const chunks: Buffer[] = [];
      answer.on('data', (chunk: Buffer) => chunks.push(chunk));
      answer.on('error', () => resolve(undefined));
      answer.on('end', () => {
        const isFine = (answer.statusCode ?? 500) < 300;
        resolve(isFine ? Buffer.concat(chunks).toString('utf8') : undefined);
      });
    });
    input.on('timeout', () => input.destroy());
    input.on('error', () => resolve(undefined));
    input.end();
  });
}
