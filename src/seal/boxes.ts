import { fromHex, hex, invalidRequest, utf8Bytes } from '../lib/index.ts';
import { decodeShareSet, type NewShares } from './shares.ts';

/** The card of a person who gets a share. */
export interface Holder {
  readonly name: string;
  readonly key: string;
  readonly box: string;
}

/** Checks that each share goes to another card. @throws StrongroomError `request.invalid` */
export function requireHolders(holders: readonly Holder[], shares: number): void {
  const refused = (why: string) => invalidRequest(`Cannot create shares for these holders: ${why}`);
  if (holders.length !== shares) throw refused(`there are ${holders.length} for ${shares} shares`);
  for (const { name, key, box } of holders) {
    if (
      name === '' ||
      /\p{C}/u.test(name) ||
      ![key, box].every((one) => /^[0-9a-f]{64}$/.test(one))
    )
      throw refused('one is not a card from "strongroom ceremony card"');
  }
  for (const field of ['name', 'key', 'box'] as const) {
    if (new Set(holders.map((holder) => holder[field])).size < shares)
      throw refused(`two have the same ${field}`);
  }
}

/** Seals each share to its holder's card, in the form of a ceremony's `boxes.json`. */
export async function sealBoxes({ slot, shares, set }: NewShares, holders: readonly Holder[]) {
  const { default: sodium } = await import('libsodium-wrappers');
  await sodium.ready;
  const { id } = decodeShareSet(set);
  return holders.map(({ name, box }, at) => {
    const index = at + 1;
    try {
      const sealed = hex(sodium.crypto_box_seal(utf8Bytes(shares[at] ?? ''), fromHex(box)));
      return { name, what: `share ${index} of slot ${slot}`, slot, set: id, index, sealed };
    } catch (cause) {
      throw invalidRequest(`Cannot seal share ${index}: the key on its holder's card is invalid`, {
        cause,
      });
    }
  });
}
