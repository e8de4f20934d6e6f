import { createHash } from 'node:crypto';
import { type SecretBytes, StrongroomError, utf8Bytes, utf8Text } from '../lib/index.ts';
import { hasSameShares } from './changed-slots.ts';
import { decodeEnvelope, derive } from './envelope.ts';
import { decodePinState, type PinState, REJECTED_MAX } from './pin-record.ts';
import {
  decodeLayout,
  isLoginOfHsm,
  LAYOUT_RECORD,
  MANUAL_RECORD,
  PIN_RECORDS,
  type SealLayout,
  type SealRecords,
  slotRecord,
} from './records.ts';
import { spentCatchUps } from './root.ts';

const PROOF_INFO = utf8Bytes('strongroom/proof-of-root/v1');
const PROOF_BYTES = 32;

type Changes = ReadonlyMap<string, Uint8Array | undefined>;
type Readable = Pick<SealRecords, 'read'>;

/**
 * Proves that a node has opened the root. It does not reveal the root, so any leader may see it. Its hash is stored
 * with an order to seal, so that a leader that is sealed itself can check the proof, too.
 */
export function proofOfRoot(root: SecretBytes): Uint8Array {
  return derive(root.reveal(), new Uint8Array(0), PROOF_INFO, PROOF_BYTES);
}

export function hashOfProof(proof: Uint8Array): string {
  return createHash('sha256').update(proof).digest('hex');
}

/** Whether only the leader may make these changes, after it has checked a client's token. */
export function isLeadersOwn(changes: Changes): boolean {
  return [...changes].some(
    ([name, value]) =>
      name === LAYOUT_RECORD ||
      !name.startsWith('seal/') ||
      (name === MANUAL_RECORD && value !== undefined),
  );
}

interface MemberProof {
  readonly member: number;
  readonly proof: Uint8Array | undefined;
  /** Whether this node accepts the proof; it may be sealed itself. */
  readonly isProof: (proof: Uint8Array) => boolean;
  /** Whether the proof is the token that sealed by hand. It may lift that seal, and nothing else. */
  readonly isSealersToken?: ((proof: Uint8Array) => boolean) | undefined;
}

/**
 * Filters what a member that is not the leader may change of the seal: only what it needs to unseal itself, and nothing
 * that other nodes need to unseal. A stolen disk contains a member's key, which must not be enough to lock the cluster
 * permanently, or to open one that was sealed by hand.
 *
 * @returns the changes to write. An envelope for shares without a valid proof stays unchanged; the old one opens as
 *   well.
 * @throws StrongroomError `auth.permission-denied`
 */
export function allowedOfMember(
  records: Readable,
  changes: Changes,
  { member, proof, isProof, isSealersToken }: MemberProof,
): Changes {
  const order = proofHashIn(records.read(MANUAL_RECORD));
  const isProven =
    proof !== undefined && (isProof(proof) || (order !== '' && order === hashOfProof(proof)));
  const bytes = records.read(LAYOUT_RECORD);
  const layout = bytes === undefined ? undefined : decodeLayout(bytes);
  const allowed = new Map<string, Uint8Array | undefined>();
  for (const [name, value] of changes) {
    const mayLift =
      name === MANUAL_RECORD && proof !== undefined && isSealersToken?.(proof) === true;
    const verdict =
      layout === undefined
        ? 'refuse'
        : judge(records, layout, [name, value], member, isProven || mayLift);
    if (verdict === 'refuse') throw refused(member, name);
    if (verdict === 'write') allowed.set(name, value);
  }
  return allowed;
}

function judge(
  records: Readable,
  layout: SealLayout,
  [name, value]: readonly [string, Uint8Array | undefined],
  member: number,
  isProven: boolean,
): 'write' | 'leave' | 'refuse' {
  const writeIf = (may: boolean) => (may ? 'write' : 'refuse');
  if (name === MANUAL_RECORD) {
    // A seal order from an older version has no proof hash, and any member can lift it, as in that version.
    const isOld = proofHashIn(records.read(name)) === '';
    return writeIf(value === undefined && (isProven || isOld));
  }
  const login = name.startsWith(PIN_RECORDS) ? name.slice(PIN_RECORDS.length) : '';
  if (isLoginOfHsm(login) || layout.slots.some((layoutSlot) => layoutSlot.name === login))
    return writeIf(isOwnLogin(decodePinState(records.read(name)), decodePinState(value), member));
  const slot = layout.slots.find((candidate) => name === slotRecord(candidate.name));
  if (slot === undefined) {
    return writeIf(value === undefined && spentCatchUps(records, layout).has(name));
  }
  if (slot.kind !== 'shamir' || value === undefined) return 'refuse';
  const { context } = decodeEnvelope(value, slot.name);
  const isCurrent = context.kind === 'shamir' && context.rootId === layout.rootId;
  return isProven && isCurrent && hasSameShares(records, slot.name, value) ? 'write' : 'leave';
}

/**
 * Whether a member's change of a PIN record is allowed: it may claim a login for itself or report its outcome, but not
 * remove a refused PIN.
 */
function isOwnLogin(before: PinState, after: PinState, member: number): boolean {
  const isOwn = (claim: string | undefined) => claim?.split('/')[0] === String(member);
  const isUntouched = after.claim === before.claim && after.lost === before.lost;
  const isClaimOwn = isUntouched || isOwn(after.claim ?? before.claim);
  const added = after.rejected.filter((tag) => !before.rejected.includes(tag));
  const rejected = [...before.rejected, ...added].slice(-REJECTED_MAX);
  return isClaimOwn && added.length <= 1 && rejected.join() === after.rejected.join();
}

/** The proof hash of an order to seal: empty if it has none; undefined without an order. */
function proofHashIn(order: Uint8Array | undefined): string | undefined {
  if (order === undefined) return undefined;
  const { proofHash } = JSON.parse(utf8Text(order)) as { readonly proofHash?: string };
  return proofHash ?? '';
}

function refused(member: number, name: string): StrongroomError {
  return new StrongroomError(
    'auth.permission-denied',
    `Cannot change the record ${name} of the seal for node ${member}: that node may not change it, or the node did not prove that it has the root key; send the request to the leader`,
  );
}
