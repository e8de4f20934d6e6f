import type { CliIo } from '../io.ts';
import { safeForTerminal } from '../output/table.ts';

/** Prints a message for people, next to the program's output. */
export function notify(io: Pick<CliIo, 'err'>, text: string): void {
  io.err(`strongroom: ${safeForTerminal(text)}\n`);
}
