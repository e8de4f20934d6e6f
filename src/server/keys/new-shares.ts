import { type Clock, StrongroomError, utf8Text } from '../../lib/index.ts';
import type { CeremonyRecord } from '../../seal/ceremony/transcript/index.ts';
import { CEREMONIES_RECORD, type Seal, shareSetsOf } from '../../seal/index.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

/** Maximum age of a ceremony's signatures. People who sign on their own machines may take a while. */
const SIGNED_WITHIN_MS = 24 * 3_600_000;

interface NewSharesRequest {
  readonly slot: string;
  readonly shares: number;
  readonly threshold: number;
  /** The transcript so far. */
  readonly ceremony: string;
}

interface NewSharesDeps {
  readonly records: Pick<SystemRecords, 'get'>;
  readonly seal: Pick<Seal, 'status'>;
  readonly clock: Pick<Clock, 'wallMs'>;
}

/**
 * Requires the holders' agreement or a ceremony's signatures for new shares, which invalidate all present ones. A token
 * alone is only enough if one share opens the vault, as one person could always do this then. It is also enough
 * for a `tampered` slot, whose holders could not agree. The same token could present a ceremony of made-up people, so
 * damage that only one leader sees gives it no more power.
 * @throws StrongroomError `seal.shares-needed`
 */
export async function requirePeople(
  { records, seal, clock }: NewSharesDeps,
  request: NewSharesRequest,
): Promise<void> {
  const read = (name: string) => records.get(name)?.value;
  const present = shareSetsOf({ read }).get(request.slot);
  const health = seal.status().slots.find(({ name }) => name === request.slot)?.health;
  if (present === undefined || present.threshold === 1 || health === 'tampered') return;
  const held = read(CEREMONIES_RECORD);
  const ended = held === undefined ? [] : (JSON.parse(utf8Text(held)) as readonly Ceremony[]);
  const fault =
    request.ceremony === ''
      ? 'a token alone is not enough'
      : await faultOfCeremony(request, ended, clock.wallMs());
  if (fault === undefined) return;
  throw new StrongroomError(
    'seal.shares-needed',
    `Cannot create new shares of slot "${request.slot}": ${fault}. This requires ${present.threshold} people with their current shares (strongroom operator rotate kek ${request.slot}), or a ceremony (strongroom ceremony script replace-custodian)`,
    { details: { slot: request.slot, needed: present.threshold } },
  );
}

type Ceremony = Pick<CeremonyRecord, 'ceremony'>;

async function faultOfCeremony(
  { ceremony, slot, shares, threshold }: NewSharesRequest,
  ended: readonly Ceremony[],
  nowMs: number,
): Promise<string | undefined> {
  // Loaded here, because few nodes ever need it.
  const { checkTranscript, readTranscript, recordsOf } = await import(
    '../../seal/ceremony/transcript/index.ts'
  );
  const records = readTranscript(ceremony, 'of the ceremony');
  const { faults, rehearsal, script, people } = checkTranscript(records, { isUnderWay: true });
  const [fault] = faults;
  if (fault !== undefined || script === undefined)
    return `the transcript of its ceremony is invalid: ${fault}`;
  if (rehearsal) return 'this ceremony is a rehearsal';
  if (ended.some((one) => one.ceremony === records[0]?.ceremony)) return 'this ceremony has ended';
  const begun = recordsOf(records, 'begun').at(-1);
  const step = script.steps.find(({ id }) => id === begun?.step);
  const before = records[(begun?.seq ?? 0) - 1];
  const isApproved = before?.kind === 'signed' && before.purpose === 'approved';
  if (!isApproved || step?.action !== 'new-shares' || step.slot !== slot) {
    return 'nobody has signed for that in its ceremony';
  }
  const custodians = people.filter(({ role }) => role === 'custodian').length;
  const quorum = script.roles.find(({ name }) => name === 'custodian')?.quorum;
  if (custodians !== shares || quorum !== threshold) {
    return `its ceremony has ${custodians} custodians, of whom ${quorum} unseal`;
  }
  // A signature covers the time of the record before it, and nothing that was written later.
  const signed = recordsOf(records, 'signed').at(-1);
  const signedAt = Date.parse(records[(signed?.seq ?? 0) - 1]?.at ?? '');
  return Math.abs(nowMs - signedAt) <= SIGNED_WITHIN_MS
    ? undefined
    : 'the signatures in its ceremony are more than a day old';
}
