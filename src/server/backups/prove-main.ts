/**
 * The process that proves one backup. It restores it into a folder of its own, at a low priority, apart from the
 * node that serves. It reads nothing but its parent's message, which contains the root key, and ends with its parent.
 */

import { setPriority } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { CancelSource, isExecutable } from '../../lib/index.ts';
import { PROOF_HEAP_MIB, type ProofOrder, type ProofResponse } from './proof.ts';
import { prove } from './prove.ts';

/** A tenth of a busy core. The lowest priority would get a seventieth, and leave backups unverified for long. */
const NICENESS = 10;
const HEAP_CHECK_MS = 100;

try {
  setPriority(NICENESS);
} catch {
  // If the system does not allow a lower priority, the proof runs with the usual one.
}
process.title = 'strongroom backup proof';
// Signals for the whole process group, such as an operator's Ctrl-C, are handled by the parent.
process.on('SIGINT', () => {});
process.on('SIGTERM', () => {});
// By default, Node would open its debugger, and with it the root key, to everybody on this machine.
process.on('SIGUSR1', () => {});
process.on('disconnect', () => process.exit(0));
// The executable ignores the heap limit in NODE_OPTIONS, so it checks that limit itself.
if (isExecutable) {
  setFlagsFromString('--heap-growing-percent=20');
  setInterval(() => {
    if (getHeapStatistics().used_heap_size < PROOF_HEAP_MIB * 2 ** 20) return;
    const reason = `it needs more than ${PROOF_HEAP_MIB} MiB of memory`;
    process.send?.({ kind: 'failed', reason } satisfies ProofResponse);
  }, HEAP_CHECK_MS).unref();
}
process.once('message', (order) => {
  Object.assign(process.env, (order as ProofOrder).environment);
  void answer(order as ProofOrder).then((result) => process.send?.(result));
});

async function answer(order: ProofOrder): Promise<ProofResponse> {
  try {
    return await prove(order, new CancelSource());
  } catch (error) {
    return { kind: 'failed', reason: error instanceof Error ? error.message : 'unknown error' };
  }
}
