import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { setTimeout } from 'node:timers/promises';

/** How much longer than the direct route another one may take. */
const SILENT_MS = 1_000;
const DIRECT_MS = 5_000;

/** Whether the kernel reports that a signal has stopped the process. */
export async function isStopped(pid: number): Promise<boolean> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
  return /^State:\s+T/m.test(status);
}

/** @throws Error if the process does not exist. */
export async function hasFileSizeLimit(pid: number): Promise<boolean> {
  return /^Max file size\s+\d/m.test(await readFile(`/proc/${pid}/limits`, 'utf8'));
}

/**
 * Whether a server on loopback reacts at its own port, but not through another one.
 * @throws Error if it is silent at its own port, too.
 */
export async function isSilentThrough(port: number, ownPort: number): Promise<boolean> {
  using routed = knock(port);
  using direct = knock(ownPort);
  if (!(await direct.reactsWithin(DIRECT_MS))) throw new Error('the server did not react');
  return !(await routed.reactsWithin(SILENT_MS));
}

/** Opens a connection and ends it, to which every server reacts by closing its side. */
function knock(port: number) {
  const socket = connect({ port, host: '127.0.0.1' });
  const closed = new Promise<boolean>((resolve) => socket.once('close', () => resolve(true)));
  socket.on('error', () => {});
  socket.resume().end();
  return {
    reactsWithin: (ms: number) => Promise.race([closed, setTimeout(ms, false, { ref: false })]),
    [Symbol.dispose]: () => void socket.destroy(),
  };
}
