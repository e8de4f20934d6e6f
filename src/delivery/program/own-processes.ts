import { descendantsOf, type ProcessRow, processTable } from './process-table.ts';

/**
 * A program and all processes that it has started. If it has its own process group, these are the group. With a
 * terminal, it shares the group of this process, which can contain others (`strongroom run -- a | less`). Then they are
 * the processes that were below the program when it was asked to end.
 */
export class OwnProcesses {
  readonly #pid: number;
  readonly #hasOwnGroup: boolean;
  #noted: readonly ProcessRow[] = [];
  #isToEnd = false;

  constructor(pid: number, hasOwnGroup: boolean) {
    this.#pid = pid;
    this.#hasOwnGroup = hasOwnGroup;
  }

  /** Records the program's descendants before they are ended, because they can't be found once their parent is gone. */
  note(): void {
    this.#isToEnd = true;
    if (this.#hasOwnGroup) return;
    this.#noted = [...this.#noted, ...descendantsOf(this.#pid, processTable())];
  }

  /** Signals the program, but not the processes below it. */
  signalProgram(signal: NodeJS.Signals): void {
    send(this.#pid, signal);
  }

  /** Signals the processes that the program has left behind. */
  signalRest(signal: NodeJS.Signals): void {
    for (const { pid } of this.rest()) send(pid, signal);
  }

  /** Kills the program and its descendants at once, so that none can escape by starting another. */
  kill(): void {
    if (this.#hasOwnGroup) send(-this.#pid, 'SIGKILL');
    else {
      this.note();
      send(this.#pid, 'SIGKILL');
      this.signalRest('SIGKILL');
    }
  }

  /**
   * Processes that still run after the program has ended, and have to end with it. Empty if the program ended by
   * itself.
   */
  rest(): readonly ProcessRow[] {
    if (!this.#isToEnd) return [];
    const table = processTable();
    if (this.#hasOwnGroup) {
      // The system only reuses the id of a group when the group is empty.
      if (table.some(({ pid }) => pid === this.#pid)) return [];
      return table.filter(({ group, isZombie }) => group === this.#pid && !isZombie);
    }
    const isNoted = (row: ProcessRow) =>
      this.#noted.some(({ pid, startedAt }) => pid === row.pid && startedAt === row.startedAt);
    return table.filter((row) => !row.isZombie && isNoted(row));
  }
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has ended, or now runs as another user (`sudo`), who has to end it.
  }
}
