import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { NodeProcess } from '../environments/processes/node-process.ts';
import { Violation } from '../operators/search-run.ts';
import type { LoopDisk } from './loop-disk.ts';

const POLL_MS = 50;

export type Stop = 'stop' | 'kill' | 'power-cut';

/** Restarts a node that exits, as a service manager does. Only a damaged node may exit, and only once. */
export class Supervisor implements Disposable {
  readonly #disks: ReadonlyMap<string, LoopDisk>;
  readonly #wanted: Set<NodeProcess>;
  readonly #starting = new Set<NodeProcess>();
  readonly #timer: NodeJS.Timeout;
  readonly #signal: AbortSignal;
  mayExit: NodeProcess | undefined;

  constructor(
    nodes: readonly NodeProcess[],
    disks: ReadonlyMap<string, LoopDisk>,
    on: {
      readonly signal: AbortSignal;
      readonly exit: (node: NodeProcess) => void;
      readonly fail: (error: Error) => void;
    },
  ) {
    this.#disks = disks;
    this.#signal = on.signal;
    this.#wanted = new Set(nodes);
    this.#timer = setInterval(() => {
      const node = [...this.#wanted].find((one) => !one.running && !this.#starting.has(one));
      if (node === undefined || on.signal.aborted) return;
      if (node !== this.mayExit)
        return on.fail(new Violation(`${node.name} has exited twice, or without damage`));
      this.mayExit = undefined;
      on.exit(node);
      void this.start(node);
    }, POLL_MS);
    // Ends the wait for a node that does not start.
    on.signal.addEventListener('abort', () => {
      for (const node of this.#starting) void node.stop('SIGKILL');
    });
  }

  get canCutPower(): boolean {
    return this.#disks.size > 0;
  }

  /** Resolves when the node serves or has exited. */
  async start(node: NodeProcess): Promise<void> {
    if (this.#signal.aborted) return;
    this.#wanted.add(node);
    this.#starting.add(node);
    await node.start().catch(() => undefined);
    this.#starting.delete(node);
  }

  async stop(node: NodeProcess, how: Stop): Promise<void> {
    this.#wanted.delete(node);
    await node.stop(how === 'stop' ? 'SIGTERM' : 'SIGKILL');
    if (how === 'power-cut') await this.#disks.get(node.name)?.cutPower();
    await forgetRebuilds(node);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

/** A node rightly gives up after five rebuilds in an hour, but a round stands for a much longer time. */
async function forgetRebuilds({ dataDir }: NodeProcess): Promise<void> {
  const file = join(dataDir, 'rebuild.json');
  const note = await readFile(file, 'latin1').catch(() => '');
  const aged = note.replace(/"atMs":\[[\d,]+\]/, '"atMs":[]');
  if (aged !== note) await writeFile(file, aged, { encoding: 'latin1', flush: true });
}
