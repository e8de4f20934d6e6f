import { hasCode } from '../../../lib/index.ts';
import type { ResponseOf } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { readSecretText } from '../../input/secret-text.ts';
import { renderKeyValues, safeForTerminal } from '../../output/table.ts';
import { timeText } from '../../output/times.ts';
import { proofOfRoot } from './generate-root.ts';
import { shareOfIdentity } from './holders.ts';

type Consent = ResponseOf<'export.getConsent'>;

export const consentCommand: CommandTable = {
  'operator consent': {
    about: 'show a request to change or export keys, and consent to it as a custodian',
    args: { '<id>': 'the id that the refused command has printed' },
    flags: {
      '--one-share [@file]': 'consent with your key share',
      '--identity <file>': 'consent with the share that is sealed to your identity',
      '--passphrase-from <@file>': "the identity's passphrase; prompted for by default",
      '-c, --config <file>':
        'without dual control: consent to an export with the HSM of this node configuration',
      '--withdraw': 'end the consent, or the request for it',
      '--yes': "don't ask for confirmation",
    },
    noPolicy: 'custodians need no token',
    run: consent,
  },
};

async function consent(cli: Cli, id: string): Promise<void> {
  const { io, options } = cli;
  // This operation ends any consent, and earlier releases know it, too.
  if (options.flag('withdraw'))
    return cli.printDone(
      'The consent has ended.',
      await cli.call('export.withdrawConsent', { id }),
    );
  const general = await cli.call('consent.get', { id }).catch((error: unknown) => {
    // An earlier release has consents only for exports. Scripts rely on that one's error for an unknown id.
    if (hasCode(error, 'request.unknown-operation', 'seal.no-consent')) return undefined;
    throw error;
  });
  const action = general?.operation === 'export' ? undefined : general;
  const asked = action ?? (await cli.call('export.getConsent', { id }));
  const text = 'operation' in asked ? describeAction(asked) : describeExport(asked);
  const hasShare = options.has('one-share') || options.has('identity');
  if (!hasShare && !options.has('config')) return cli.print({ document: asked, table: () => text });
  if (!hasShare && action !== undefined)
    throw usageError('Cannot consent to this with the HSM: use --one-share or --identity');
  io.err(text);
  const answer = options.flag('yes') ? 'yes' : await io.ask('Do you consent? (yes/no) ');
  if (answer?.trim().toLowerCase() !== 'yes')
    throw usageError('No consent was given: answer "yes", or add --yes');
  const share = () =>
    options.has('identity')
      ? shareOfIdentity(cli, general ?? { shareSet: '', facts: {} })
      : readSecretText(io, options.text('one-share'), 'share');
  const now =
    action === undefined
      ? await cli.call('export.agree', {
          id,
          ...(hasShare ? { share: await share() } : await proofOfRoot(cli)),
        })
      : await cli.call('consent.agree', { id, share: await share() });
  cli.printDone(
    now.isGranted
      ? `The custodians have consented. The requester can now run the ${action === undefined ? 'export' : 'command'} again.`
      : `${now.sharesGiven} of ${now.sharesNeeded} shares entered. The next custodian runs the same command${general === undefined ? ' within 15 minutes' : ''}.`,
    now,
  );
}

function describeAction(asked: ResponseOf<'consent.get'>): string {
  const request = renderKeyValues({
    cluster: asked.clusterId,
    requester:
      asked.accessor === '' ? asked.requester : `${asked.requester} (accessor ${asked.accessor})`,
    operation: asked.operation,
    expires: timeText(asked.expiresAtMs),
    shares: `${asked.sharesGiven} of ${asked.sharesNeeded} of set ${asked.shareSet}`,
    consented: asked.isGranted,
  });
  // The facts have a table of their own, so that the requester cannot imitate the rows above.
  const facts = Object.entries(asked.facts).sort(([a], [b]) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
  const cards =
    'holders 1' in asked.facts ? 'Compare both keys of each card with your own copy of it.\n' : '';
  return `${request}\n${safeForTerminal(asked.consequence)}\n\n${renderKeyValues(Object.fromEntries(facts))}${cards}`;
}

function describeExport(asked: Consent): string {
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
