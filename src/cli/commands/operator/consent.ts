import { hasCode, StrongroomError } from '../../../lib/index.ts';
import type { ResponseOf } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { readSecretText } from '../../input/secret-text.ts';
import { renderKeyValues, safeForTerminal } from '../../output/table.ts';
import { timeText } from '../../output/times.ts';
import { proofOfRoot } from './generate-root.ts';
import { cardsIn, isHolderFact, shareOfIdentity } from './holders.ts';

type Consent = ResponseOf<'export.getConsent'>;
type Request = Awaited<ReturnType<typeof requestOf>>;

export const consentCommand: CommandTable = {
  'operator consent': {
    about: 'show a request to change or export keys, and consent to it as a custodian',
    args: { '<id...>': 'the ids that the refused commands have printed' },
    flags: {
      '--one-share [@file]': 'consent with your key share',
      '--identity <file>': 'consent with the share that is sealed to your identity',
      '--passphrase-from <@file>': "the identity's passphrase; prompted for by default",
      '-c, --config <file>':
        'without dual control: consent to an export with the HSM of this node configuration',
      '--withdraw': 'end the consent, or the request for it; needs a share, an identity or a token',
      '--yes': "don't ask for confirmation",
    },
    noPolicy: 'custodians need no token',
    run: consent,
  },
};

async function consent(cli: Cli, ...ids: string[]): Promise<void> {
  const { io, options } = cli;
  if (options.flag('withdraw')) return await withdraw(cli, ids);
  const requests: Request[] = [];
  for (const id of new Set(ids)) requests.push(await requestOf(cli, id));
  const text = requests.map((request) => request.text).join('\n');
  if (!hasShare(cli) && !options.has('config'))
    return cli.print({
      document: documentOf(requests.map(({ asked }) => asked)),
      table: () => text,
    });
  if (!hasShare(cli) && requests.some(({ isExport }) => !isExport))
    throw usageError('Cannot consent to this with the HSM: use --one-share or --identity');
  io.err(text);
  const question = `Do you consent${requests.length > 1 ? ` to all ${requests.length}` : ''}? (yes/no) `;
  const answer = options.flag('yes') ? 'yes' : await io.ask(question);
  if (answer?.trim().toLowerCase() !== 'yes')
    throw usageError('No consent was given: answer "yes", or add --yes');
  const cards = requests.flatMap((request) => request.cards);
  const share = hasShare(cli) ? await shareOf(cli, requests[0]?.shareSet, cards) : undefined;
  const results = [];
  for (const request of requests) results.push(await agree(cli, request, share));
  cli.printDone(
    results.map(({ id, line }) => (results.length > 1 ? `${id}: ${line}` : line)).join('\n'),
    documentOf(results.map(({ now }) => now)),
  );
}

async function requestOf(cli: Cli, id: string) {
  const general = await cli.call('consent.get', { id }).catch((error: unknown) => {
    // Scripts rely on the error that `export.getConsent` has for an unknown id.
    if (hasCode(error, 'seal.no-consent')) return undefined;
    throw error;
  });
  const action = general?.operation === 'export' ? undefined : general;
  const asked = action ?? (await cli.call('export.getConsent', { id }));
  const cards = await cardsIn(general?.facts ?? {});
  const details = 'operation' in asked ? await describeAction(asked, cards) : describeExport(asked);
  const terms = general?.grant ? safeForTerminal(`${general.grant}\n${general.lifetime}\n\n`) : '';
  const isExport = action === undefined;
  return { id, asked, isExport, shareSet: general?.shareSet, cards, text: terms + details };
}

/** @param share undefined to consent with the HSM. */
async function agree(cli: Cli, { id, isExport }: Request, share: string | undefined) {
  const now =
    isExport || share === undefined
      ? await cli.call('export.agree', {
          id,
          ...(share === undefined ? await proofOfRoot(cli) : { share }),
        })
      : await cli.call('consent.agree', { id, share });
  const line = now.isGranted
    ? `The custodians have consented. The requester can now run the ${isExport ? 'export' : 'command'} again.`
    : `${now.sharesGiven} of ${now.sharesNeeded} shares entered. The next custodian runs the same command.`;
  return { id, now, line };
}

/** A token is tried first, because it needs no passphrase. */
async function withdraw(cli: Cli, ids: readonly string[]): Promise<void> {
  let share: string | undefined;
  const withShare = async (id: string, error: unknown) => {
    if (!(error instanceof StrongroomError && error.code.startsWith('auth.'))) throw error;
    if (!hasShare(cli))
      throw new StrongroomError(
        error.code,
        `${error.message}. Custodians need no token: add --identity FILE or --one-share`,
        { details: error.details, cause: error },
      );
    share ??= await shareOf(cli, (await cli.call('consent.get', { id })).shareSet, []);
    return await cli.call('consent.takeBack', { id, share });
  };
  const responses = [];
  const gone: string[] = [];
  for (const id of new Set(ids)) {
    try {
      // This operation ends any kind of consent.
      const byToken = cli.call('export.withdrawConsent', { id });
      responses.push(await byToken.catch((error: unknown) => withShare(id, error)));
    } catch (error) {
      // The other consents must end, even if one was used already.
      if (!hasCode(error, 'seal.no-consent')) throw error;
      gone.push(id);
    }
  }
  if (gone.length > 0)
    throw new StrongroomError(
      'seal.no-consent',
      `Cannot withdraw ${gone.join(', ')}: it has expired, was withdrawn, or was USED already. The audit log says which`,
    );
  cli.printDone(
    responses.length > 1 ? 'The consents have ended.' : 'The consent has ended.',
    documentOf(responses),
  );
}

const hasShare = ({ options }: Cli): boolean => options.has('one-share') || options.has('identity');

function shareOf(cli: Cli, shareSet: string | undefined, cards: Request['cards']): Promise<string> {
  return cli.options.has('identity')
    ? shareOfIdentity(cli, shareSet ?? '', cards)
    : readSecretText(cli.io, cli.options.text('one-share'), 'share');
}

function documentOf<Item extends object>(requests: readonly Item[]) {
  const [only, another] = requests;
  return only !== undefined && another === undefined ? only : { requests };
}

async function describeAction(
  asked: ResponseOf<'consent.get'>,
  cards: Awaited<ReturnType<typeof cardsIn>>,
): Promise<string> {
  const request = renderKeyValues({
    id: asked.id,
    cluster: asked.clusterId,
    requester:
      asked.accessor === '' ? asked.requester : `${asked.requester} (accessor ${asked.accessor})`,
    operation: asked.operation,
    expires: timeText(asked.expiresAtMs),
    shares: `${asked.sharesGiven} of ${asked.sharesNeeded} of set ${asked.shareSet}`,
    consented: asked.isGranted,
  });
  // The facts have a table of their own, so that the requester cannot imitate the rows above.
  const facts = Object.entries(asked.facts)
    .filter(([name]) => !isHolderFact(name))
    .sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }));
  const holders = cards.length === 0 ? '' : await describeHolders(cards);
  return `${request}\n${safeForTerminal(asked.consequence)}\n\n${renderKeyValues(Object.fromEntries(facts))}${holders}`;
}

/** A share is sealed to the second key of a card, so the words of the signing key alone would prove nothing. */
async function describeHolders(cards: Awaited<ReturnType<typeof cardsIn>>): Promise<string> {
  const { spoken } = await import('../../../seal/ceremony/index.ts');
  const holders = cards.map(
    ({ name, key, box }) =>
      `${JSON.stringify(name)}\n  Aloud:              ${spoken(key)}\n  Receives shares as: ${spoken(box)}\n`,
  );
  return safeForTerminal(
    `\nNew holders. Compare both lines with what each person reads to you from "strongroom ceremony card":\n${holders.join('')}`,
  );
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
