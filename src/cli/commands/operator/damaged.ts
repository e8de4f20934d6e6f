import { damagedRecords, titleOf } from '../../../api/doctor/queries/index.ts';
import type { messages } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { safeForTerminal } from '../../output/table.ts';

export const damagedCommands: CommandTable = {
  'operator damaged': { about: 'records that cannot be decrypted' },
  'operator damaged list': {
    about: 'decrypt all records, and list those for which that fails',
    run: list,
  },
  'operator damaged delete': {
    about: 'delete a record that cannot be decrypted',
    args: { '<id>': 'from "operator damaged list"' },
    flags: {
      '--yes': 'confirm that the record is lost, with any restriction that it held',
      '--seal-wrapped': 'delete all records of a seal-wrapped mount whose HSM is lost',
    },
    run: remove,
  },
};

async function list(cli: Cli): Promise<void> {
  const records: messages.DamagedRecord[] = [];
  const found = damagedRecords((page) => cli.call('damage.find', page, { records: [], next: '' }));
  for await (const record of found) records.push(record);
  cli.print({
    document: { records },
    table: () =>
      records
        .map((record) => `${safeForTerminal(titleOf(record))}\n  id: ${record.id}\n`)
        .join('') || 'Every record can be decrypted\n',
  });
}

async function remove(cli: Cli, id: string): Promise<void> {
  if (!cli.options.flag('yes'))
    throw usageError(
      'Cannot delete the record without --yes: anything that it forbade is allowed afterwards',
    );
  const response = await cli.call('damage.delete', {
    id,
    sealWrapped: cli.options.flag('seal-wrapped'),
  });
  cli.printDone('Deleted the record, if it existed', response);
}
