/** The entry point of a worker process, which the node's main process starts and ends. */
import { rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { PortIdentity } from '../../api/index.ts';
import { memoryBudget } from '../../lib/index.ts';
import { pinoLogger, promMetrics } from '../../lib/telemetry/index.ts';
import { MemoryKeeper } from '../machine/memory/memory-keeper.ts';
import { Load } from './load.ts';
import { type FromWorker, type ToWorker, type WorkerFacts, type WorkerStart } from './messages.ts';
import { Worker } from './worker.ts';

const FAILED = 1;

// Without a callback, a send to a main process that was just killed would be an unhandled error.
const report = (message: FromWorker, onSent = (): void => {}): void => {
  if (process.connected) process.send?.(message, undefined, undefined, onSent);
  else onSent();
};

// The main process decides when this one ends. It lets requests finish first.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});
// Without a listener, this signal opens Node's debugger.
process.on('SIGUSR1', () => {});
process.on('disconnect', () => process.exit());
// The main process deletes the copy, too, but it may have been killed.
process.on('exit', () => {
  if (start !== undefined) rmSync(start.folder, { recursive: true, force: true, maxRetries: 5 });
});

let start: WorkerStart | undefined;
let facts: WorkerFacts | undefined;
let identity: PortIdentity | undefined;
let worker: Worker | undefined;
/** Messages that arrive while the worker starts. */
const early: [Exclude<ToWorker, WorkerStart>, Socket | undefined][] = [];

process.on('message', (message: ToWorker, socket?: Socket) => {
  if (message.kind === 'start') start = message;
  else if (worker !== undefined) worker.receive(message, socket);
  else if (message.kind === 'identity' && facts === undefined)
    identity = new PortIdentity(message.own, message.aside);
  else if (message.kind === 'facts' && facts === undefined) {
    // This is the last of the messages that a worker needs to start.
    facts = message;
    void run();
  } else early.push([message, socket]);
});

async function run(): Promise<void> {
  if (start === undefined || facts === undefined) return;
  // The main process has the levels of the log, which may change, and writes its lines.
  const level = start.config.log.level === 'debug' ? 'debug' : 'info';
  const log = pinoLogger({
    level,
    destination: { write: (line) => report({ kind: 'log', line }) },
  });
  const end = (because: unknown) => {
    if (because !== 'stopped')
      log.warn({ worker: start?.worker, because: String(because) }, 'A worker is exiting');
    // Messages are sent in order, so the log is complete then.
    report({ kind: 'alive' }, () => process.exit(because === 'stopped' ? 0 : FAILED));
  };
  const { processes } = start.config;
  // All workers together get the same share of the memory for their caches as the main process.
  memoryBudget.sharers = Math.max(1, (processes === 'auto' ? Load.processesMax : processes) - 1);
  new MemoryKeeper(start.config);
  try {
    const parts = { log, metrics: promMetrics(), sendToMain: report, end };
    const started = await Worker.start(start, { facts, identity }, parts);
    worker = started;
    for (const [message, socket] of early.splice(0)) started.receive(message, socket);
    report({ kind: 'ready' });
  } catch (error) {
    end(error);
  }
}
