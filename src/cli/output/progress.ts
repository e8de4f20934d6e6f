import type { Cli } from '../cli.ts';
import { safeForTerminal } from './table.ts';

const PROGRESS_MS = 5000;

/** Prints a line from time to time, by default only for a person at a terminal. */
export class Progress implements Disposable {
  #line = () => '';
  readonly #timer: NodeJS.Timeout;

  constructor({ io, format }: Cli, where?: 'also into logs') {
    const isShown = where !== undefined || (io.isTerminal && format === 'table');
    this.#timer = setInterval(() => {
      const line = this.#line();
      if (isShown && line !== '') io.err(`${safeForTerminal(line)}\n`);
    }, PROGRESS_MS);
  }

  show(line: () => string): void {
    this.#line = line;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}
