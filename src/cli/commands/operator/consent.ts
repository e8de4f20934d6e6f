import type { ResponseOf } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { readSecretText } from '../../input/secret-text.ts';
import { renderKeyValues } from '../../output/table.ts';
import { timeText } from '../../output/times.ts';
import { proofOfRoot } from './generate-root.ts';

type Consent = ResponseOf<'export.getConsent'>;

export const consentCommand: CommandTable = {
  'operator consent': {
    about: 'show a request to export keys, and consent to it as a custodian',
    args: { '<id>': 'the id that the export has printed' },
    flags: {
      '--one-share [@file]': 'consent with your key share',
      '-c, --config <file>': 'consent with the HSM of this node configuration',
      '--withdraw': 'end the consent, or the request for it',
      '--yes': "don't ask for confirmation",
    },
    noPolicy: 'custodians need no token',
    run: consent,
  },
};

async function consent(cli: Cli, id: string): Promise<void> {
  const { io, options } = cli;
  if (options.flag('withdraw'))
    return cli.printDone(
      'The consent has ended.',
      await cli.call('export.withdrawConsent', { id }),
    );
  const asked = await cli.call('export.getConsent', { id });
  if (!options.has('one-share') && !options.has('config'))
    return cli.print({ document: asked, table: () => describe(asked) });
  io.err(describe(asked));
  const answer = options.flag('yes') ? 'yes' : await io.ask('Do you consent? (yes/no) ');
  if (answer?.trim().toLowerCase() !== 'yes')
    throw usageError('No consent was given: answer "yes", or add --yes');
  const evidence = options.has('one-share')
    ? { share: await readSecretText(io, options.text('one-share'), 'share') }
    : await proofOfRoot(cli);
  const now = await cli.call('export.agree', { id, ...evidence });
  cli.printDone(
    now.isGranted
      ? 'The custodians have consented. The requester can now run the export again.'
      : `${now.sharesGiven} of ${now.sharesNeeded} shares entered. The next custodian runs the same command within 15 minutes.`,
    now,
  );
}

function describe(asked: Consent): string {
  const { namespace, mount, folder, to, newAddress } = asked;
  const path = [namespace, mount, folder].filter((part) => part !== '').join('/');
  const table = renderKeyValues({
    requester: `${asked.requester} (accessor ${asked.accessor})`,
    exports: path === '' ? 'EVERYTHING in this cluster' : `everything in ${path}/`,
    [`to ${to}`]: asked.recipient,
    ...(newAddress === '' ? {} : { 'erased here, and redirected to': newAddress }),
    expires: timeText(asked.expiresAtMs),
    consented: asked.isGranted,
  });
  const warning =
    to === 'cluster'
      ? 'The holder of that age key gets all keys. Have the operators of the other cluster confirm it.'
      : 'The requester gets private keys and passwords in plain text. The vault cannot check where they go.';
  return `${table}\n${warning}\n`;
}
