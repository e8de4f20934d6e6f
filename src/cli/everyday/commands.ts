// Replaces `../commands/index.ts` in the bundle of the everyday commands.
import type { StrongroomRow } from '../command-table.ts';
import { kvCommands } from '../commands/kv.ts';
import { loginCommand } from '../commands/login.ts';
import { runCommand } from '../commands/run.ts';
import { statusCommand } from '../commands/status.ts';

export const strongroomCommands: ReadonlyMap<string, StrongroomRow> = new Map(
  Object.entries({ ...loginCommand, ...kvCommands, ...runCommand, ...statusCommand }).filter(
    (command): command is [string, StrongroomRow] => 'about' in command[1],
  ),
);

/** Headings are only in the help of the whole program and of `operator`, which this bundle never prints. */
export const headingOf = (): string => '';
