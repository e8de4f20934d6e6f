import { fromHex, utf8Text } from '../../../lib/index.ts';
import type { messages } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import { usageError } from '../../errors/usage.ts';
import { readRequiredLines, readSecretText, readTextFile } from '../../input/secret-text.ts';

const ceremony = () => import('../../../seal/ceremony/index.ts');

export const holderFlag = {
  '--holder <card...>': "seal each new share to a custodian's card; a file may have several cards",
};

/** The cards of `--holder`, as a request's field. */
export async function holdersOf(cli: Cli): Promise<{ holders?: messages.SealHolder[] }> {
  const files = cli.options.list('holder');
  if (files.length === 0) return {};
  const { parseRoster } = await ceremony();
  return { holders: files.flatMap((file) => parseRoster(readRequiredLines(file), file)) };
}

/** How many shares to create, and for whom. */
export async function sharingOf(cli: Cli) {
  const given = await holdersOf(cli);
  const shares = cli.options.number('key-shares') ?? given.holders?.length ?? 0;
  return { shares, threshold: cli.options.number('key-threshold') ?? 0, ...given };
}

export function explainBoxes({ io }: Cli, boxes: readonly messages.SealBox[] = []): void {
  if (boxes[0] === undefined) return;
  io.err(
    `Each share is sealed to its holder. They must save a copy now, because they need it when the cluster is down: strongroom operator slot boxes ${boxes[0].slot} > boxes.json\n`,
  );
}

/** The boxes that the cluster stores for the present shares of its slots. */
export async function storedBoxes(cli: Cli): Promise<readonly messages.SealBox[]> {
  const { records } = await cli.call('recovery.begin', {});
  const { boxesRecord, shareSetsOf } = await import('../../../seal/index.ts');
  const read = (wanted: string) => records.find(({ name }) => name === wanted)?.value;
  return [...shareSetsOf({ read })].flatMap(([name, shares]) => {
    const stored = read(boxesRecord(name));
    const boxes = stored === undefined ? [] : (JSON.parse(utf8Text(stored)) as messages.SealBox[]);
    // The shares of a damaged slot still give the consent to replace them.
    return boxes.filter(({ set }) => shares === undefined || set === shares.id);
  });
}

/** The cards of those to whom a request gives new shares. */
export async function cardsIn(facts: messages.ConsentState['facts']) {
  const texts = Object.entries(facts).filter(([name]) => isHolderFact(name));
  if (texts.length === 0) return [];
  const { parseRoster } = await ceremony();
  return texts.flatMap(([, text]) => parseRoster(text, 'in the request'));
}

export const isHolderFact = (name: string): boolean => name.startsWith('holders ');

/** Opens the share of `--identity` on this machine, unless `cards` has a forged card of that person. */
export async function shareOfIdentity(
  cli: Cli,
  shareSet: string,
  cards: readonly messages.SealHolder[],
): Promise<string> {
  const { io, options } = cli;
  const { parseIdentity, unlockIdentity } = await ceremony();
  const file = options.text('identity') ?? '';
  const own = parseIdentity(readTextFile(file), file);
  if (cards.some(({ name, key, box }) => (name === own.name || key === own.key) && box !== own.box))
    throw usageError(
      'No consent was given: the request names you as a holder, but with a card that is not the one of this identity',
    );
  const box = (await storedBoxes(cli)).find(
    ({ name, set }) => name === own.name && (shareSet === '' || set === shareSet),
  );
  if (box === undefined)
    throw usageError(
      `The cluster stores no share for ${own.name}: get it with "strongroom ceremony open", and use --one-share`,
    );
  using identity = await unlockIdentity(
    own,
    await readSecretText(io, options.text('passphrase-from'), 'passphrase'),
  );
  using share = identity.open(fromHex(box.sealed));
  return utf8Text(share.reveal());
}
