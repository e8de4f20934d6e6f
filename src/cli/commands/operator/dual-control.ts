import type { ResponseOf } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { printItems } from '../../output/print-items.ts';
import { timeText } from '../../output/times.ts';

export const dualControlCommands: CommandTable = {
  'operator dual-control': {
    about: "require the custodians' consent to changes of keys and members",
  },
  'operator dual-control status': {
    about: 'show whether dual control is on',
    operation: 'seal.getDualControl',
    print: printState,
  },
  'operator dual-control enable': {
    about: "turn dual control on, with the custodians' consent",
    flags: { '--slot <name>': "the custodians' shamir slot, if there are several" },
    operation: 'seal.setDualControl',
    request: ({ options }) => ({ enabled: true, slot: options.text('slot') ?? '' }),
    print: printState,
  },
  'operator dual-control disable': {
    about: "turn dual control off, with the custodians' consent",
    operation: 'seal.setDualControl',
    request: () => ({ enabled: false }),
    print: printState,
  },
  'operator dual-control requests': {
    about: 'list the open requests for consent',
    operation: 'consent.list',
    print: printItems<Pick<ResponseOf<'consent.list'>, 'requests'>, 'requests'>(
      'requests',
      {
        Id: 'id',
        Operation: 'operation',
        Requester: 'requester',
        Shares: ({ sharesGiven, sharesNeeded }) => `${sharesGiven} of ${sharesNeeded}`,
        Expires: ({ expiresAtMs }) => timeText(expiresAtMs),
        Grant: 'grant',
      },
      'None.\n',
    ),
  },
};

function printState(cli: Cli, state: ResponseOf<'seal.getDualControl'>): void {
  const { enabled, slot, shareSet, threshold } = state;
  const who =
    slot === ''
      ? ''
      : `: ${threshold} holders of shares of slot "${slot}" (set ${shareSet}) must consent`;
  cli.print({ document: state, table: () => `Dual control is ${enabled ? `on${who}` : 'off'}\n` });
}
