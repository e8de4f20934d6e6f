import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Cancellation, forkProgram } from '../../lib/index.ts';
import { refusesBelow, spaceAt } from '../machine/data-directory/space.ts';
import { PROOF_HEAP_MIB, type ProofOrder, type ProofResponse } from './proof.ts';

/** Disk space that a proof needs, as a multiple of the backup: for the records, and a copy while LevelDB sorts them. */
const SPACE_FACTOR = 2;
const MIB = 1024 * 1024;

/** Proves a backup in a separate process. Its folder is removed afterwards in any case. */
export async function proveInProcess(
  order: ProofOrder,
  signal: Cancellation,
): Promise<ProofResponse> {
  const lack = await lackOfSpace(order);
  if (lack !== undefined) return { kind: 'failed', reason: lack };
  await rm(order.folder, { recursive: true, force: true });
  try {
    return await runProof(order, signal);
  } finally {
    await rm(order.folder, { recursive: true, force: true });
  }
}

/** Returns why there is no space for a proof. The node writes to the same volume, so its own space must stay free. */
async function lackOfSpace({ folder, expected }: ProofOrder): Promise<string | undefined> {
  const space = await spaceAt(dirname(folder));
  const needed = expected.bytes * SPACE_FACTOR + 2 * refusesBelow(space);
  if (space.freeBytes >= needed) return undefined;
  const [free, wanted] = [space.freeBytes, needed].map((bytes) => Math.ceil(bytes / MIB));
  return `there is no space for a test restore: ${free} MiB are free on the node's disk, ${wanted} are needed`;
}

async function runProof(order: ProofOrder, signal: Cancellation): Promise<ProofResponse> {
  const child = forkProgram('server/prove-main', {
    execArgv: [],
    // Settings come through the pipe, because the node's environment variables may hold credentials.
    env: {
      PATH: process.env['PATH'],
      TMPDIR: process.env['TMPDIR'],
      NODE_OPTIONS: `--max-old-space-size=${PROOF_HEAP_MIB}`,
    },
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
  const answered = new Promise<ProofResponse>((resolve) => {
    const failed = (reason: string) => resolve({ kind: 'failed', reason });
    child.once('message', (response) => resolve(response as ProofResponse));
    child.once('error', (error) => failed(`its process did not start: ${error.name}`));
    child.once('exit', (status, by) => failed(`its process exited (${by ?? `status ${status}`})`));
    child.send(order, (error) => {
      if (error !== null) failed('its process accepts no messages');
    });
  });
  const ended = new Promise<void>((resolve) => {
    child.once('exit', () => resolve());
    child.once('error', () => resolve());
  });
  const end = () => child.kill('SIGKILL');
  signal.addEventListener('abort', end, { once: true });
  if (signal.aborted) end();
  const response = await answered;
  signal.removeEventListener('abort', end);
  end();
  // The folder must not be removed while the process uses it.
  await ended;
  return response;
}
