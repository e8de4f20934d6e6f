import { shellWord } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable, StrongroomRow } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { folderPath } from '../input/secret-path.ts';
import { safeForTerminal } from '../output/table.ts';

const args = {
  '<from>': 'MOUNT/PATH, such as secret/team/db; a folder ends with "/"',
  '<to>': 'MOUNT/PATH; a folder ends with "/"',
};

/** Moves and copies secrets inside the vault. Their values never reach this machine. */
export const kvMoveCommands: CommandTable = {
  'kv move': carrying('move', 'Moved', 'move or rename a secret or a folder, with all versions'),
  'kv rename': carrying('move', 'Renamed', 'the same as "kv move"'),
  'kv copy': carrying('copy', 'Copied', 'copy a secret or a folder, with all versions'),
};

function carrying(how: 'move' | 'copy', done: string, about: string): StrongroomRow {
  return {
    about,
    args,
    run: async (cli, from: string, to: string) => {
      const total = await moveOrCopyAll(cli, `kv.${how}`, from, to);
      cli.printDone(`${done}: ${total.carried}`, total);
      if (total.passedOver.length === 0) return exitStatus.ok;
      for (const { path, code } of total.passedOver) {
        cli.io.err(
          `Not ${done.toLowerCase()}: ${safeForTerminal(path)} (${safeForTerminal(code)})\n`,
        );
      }
      if (total.passedOver.some(({ code }) => code === 'kv.already-there')) {
        const command = `strongroom kv promote ${shellWord(from)} ${shellWord(to)}`;
        cli.io.err(`Next: update the secrets that exist, as new versions: ${command}\n`);
      }
      return exitStatus.server;
    },
  };
}

/** Moves or copies a folder in steps. After an interruption, the same command continues. */
async function moveOrCopyAll(cli: Cli, operation: 'kv.move' | 'kv.copy', from: string, to: string) {
  const source = folderPath(from, undefined);
  const passedOver: messages.KvPassedOver[] = [];
  let count = 0;
  let after = '';
  for (;;) {
    const response = await cli.call(operation, { ...source, to, after });
    cli.warn(response);
    count += response.carried;
    passedOver.push(...response.passedOver);
    if (!response.more) return { carried: count, passedOver };
    after = response.after;
  }
}
