import { createHmac } from 'node:crypto';
import { equalBytes, rethrowUnless, utf8Bytes } from '../lib/index.ts';
import { decodeEnvelope, derive, type Envelope, ROOT_BYTES } from './envelope.ts';
import { type SealLayout, type SealRecords, slotRecord } from './records.ts';
import type { Root } from './root.ts';

const TAG_INFO = utf8Bytes('strongroom/share-set/v1');

type Slot = SealLayout['slots'][number];
type Tag = Pick<Slot, 'sharesTag'>;

/** The root key's MAC of an envelope's set of shares, in hex. */
export function sharesTag(root: Root, { context }: Envelope): string {
  const key = derive(root.secret.reveal(), new Uint8Array(0), TAG_INFO, ROOT_BYTES);
  const tag = createHmac('sha256', key).update(context.parameters).digest('hex');
  key.fill(0);
  return tag;
}

export function isSharesTag(tag: string | undefined, root: Root, envelope: Envelope): boolean {
  return tag !== undefined && equalBytes(utf8Bytes(tag), utf8Bytes(sharesTag(root, envelope)));
}

/** The layout's field for an envelope that this node has just created. A slot without shares has none. */
export function tagOf(root: Root, slot: string, created: Uint8Array | undefined): Tag {
  const envelope = created && decodeEnvelope(created, slot);
  return envelope?.context.kind === 'shamir' ? { sharesTag: sharesTag(root, envelope) } : {};
}

/** The tag under the next root key, if the present one has tagged the slot's shares. */
export function renewedTag(records: SealRecords, slot: Slot, present: Root, next: Root): Tag {
  const stored = records.read(slotRecord(slot.name));
  if (stored === undefined) return {};
  try {
    const envelope = decodeEnvelope(stored, slot.name);
    return isSharesTag(slot.sharesTag, present, envelope)
      ? { sharesTag: sharesTag(next, envelope) }
      : {};
  } catch (error) {
    rethrowUnless(error, ['seal.envelope-corrupt']);
    return {};
  }
}
