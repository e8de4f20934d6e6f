import { hasCode, type SecretBytes, StrongroomError } from '../lib/index.ts';
import { type Envelope, openEnvelope } from './envelope.ts';
import { proofOfRoot } from './member-writes.ts';
import {
  expectLayout,
  MANUAL_RECORD,
  type SealLayout,
  slotRecord,
  writeUnchanged,
} from './records.ts';
import { currentRoot, type Root } from './root.ts';
import type { SealOptions } from './seal.ts';
import { resealForShares } from './slots/shamir-slot.ts';

type Parts = Pick<SealOptions, 'records' | 'random' | 'onShares'>;

/**
 * The root that enough shares open. The holders have agreed by entering them, so a seal by hand is lifted, and
 * envelopes that are older than the last rotation are sealed again.
 *
 * @param secret the secret that the shares combine to.
 * @throws StrongroomError `seal.envelope-corrupt` if none of the envelopes opens.
 */
export async function rootByShares(
  parts: Parts,
  layout: SealLayout,
  envelopes: readonly Envelope[],
  secret: SecretBytes,
): Promise<Root> {
  for (const envelope of envelopes) {
    const root = openedBy(parts, layout, envelope, secret);
    if (root === undefined) continue;
    try {
      await parts.onShares?.(root.secret, root.id);
      await lift(parts, layout, envelope, secret, root);
    } catch (error) {
      root.secret[Symbol.dispose]();
      throw error;
    }
    return root;
  }
  throw new StrongroomError(
    'seal.envelope-corrupt',
    'The shares are correct, but the envelope that they unseal was changed: unseal through another slot, or restore the records of the seal',
  );
}

function openedBy(
  { records }: Parts,
  layout: SealLayout,
  envelope: Envelope,
  secret: SecretBytes,
): Root | undefined {
  try {
    return currentRoot(records, layout, envelope, openEnvelope(envelope, secret));
  } catch (error) {
    if (hasCode(error, 'seal.envelope-corrupt')) return undefined;
    throw error;
  }
}

async function lift(
  { records, random }: Parts,
  layout: SealLayout,
  envelope: Envelope,
  secret: SecretBytes,
  root: Root,
): Promise<void> {
  const changes = new Map<string, Uint8Array | undefined>();
  if (records.read(MANUAL_RECORD) !== undefined) changes.set(MANUAL_RECORD, undefined);
  if (envelope.context.rootGeneration < layout.rootGeneration) {
    const resealed = resealForShares(envelope, secret, root, random);
    changes.set(slotRecord(envelope.context.slot), resealed);
  }
  if (changes.size === 0) return;
  const expected = expectLayout(records, layout);
  await writeUnchanged(records, changes, expected, proofOfRoot(root.secret));
}
