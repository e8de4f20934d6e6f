import { setTimeout as pause } from 'node:timers/promises';
import { StrongroomError } from '../../../lib/index.ts';
import type { messages } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';

const LOOK_MS = 500;

export const backupCommand: CommandTable = {
  'operator backup': {
    about: 'create a backup now, and verify it by restoring it',
    run: backup,
  },
};

async function backup(cli: Cli): Promise<void> {
  const request = await cli.call('cluster.makeBackup', {});
  for (;;) {
    const { last: made } = await cli.call('cluster.backups', {});
    // The numbers decide, because the node that takes the backup has another clock than the leader.
    if (made !== undefined && made.attempt >= request.attempt) {
      if (made.result !== 'proved')
        throw new StrongroomError('store.snapshot-invalid', `The backup was ${reasonOf(made)}`);
      const except = made.notDecrypted === '' ? '' : `, except for ${made.notDecrypted}`;
      cli.printDone(`Created and verified ${made.name}${except}`, { backup: made });
      if (made.unreadable > 0)
        cli.io.err(
          'Warning: a restore may not bring these records back. "strongroom doctor" names them, and says what to do\n',
        );
      return;
    }
    await pause(LOOK_MS, undefined, { signal: cli.io.signal });
  }
}

function reasonOf(made: messages.ClusterPastBackup): string {
  return made.result === 'unproved'
    ? `created, but could not be verified: ${made.reason}`
    : `not created: ${made.reason}`;
}
