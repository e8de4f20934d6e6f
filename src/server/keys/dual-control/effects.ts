import { hasCustodians, systemKey } from '../../../barrier/index.ts';
import { rethrowUnless, utf8Text } from '../../../lib/index.ts';
import { changedSlots } from '../../../seal/index.ts';
import type { Write } from '../../../store/index.ts';
import { decodeRecord, type Effect, KEYRING_RECORD } from '../../../vault/index.ts';
import {
  decodeMember,
  HOSTS_RECORDS,
  MEMBER_RECORDS,
  memberRecord,
  NEXT_NODE_RECORD,
} from '../../cluster/records/members.ts';
import { RESTORING_RECORD, systemRange } from '../../cluster/records/system-records.ts';
import { joinTokenRecord, type StoredToken } from '../../members/joining/join-tokens.ts';

const SEAL_RECORDS = 'seal/';
const SYSTEM_SPACE = systemKey('')[0];
const IRREPLACEABLE = [SEAL_RECORDS, KEYRING_RECORD].map(systemRange);
/** No permit names this effect. */
const UNKNOWN = 'unknown';

type Effects = readonly (Effect | typeof UNKNOWN)[];
type ReadRecord = (name: string) => Uint8Array | undefined;
type Change = readonly [name: string, value: Uint8Array | undefined];

/** Rules out nearly every write by its first byte. */
export function mayHaveEffect(write: Write): boolean {
  return write.kind === 'delete-range' || write.key[0] === SYSTEM_SPACE;
}

/** Derives from a transaction's writes what it does that needs the custodians, whichever code has built it. */
export function effectsOf(writes: readonly Write[], read: ReadRecord): Effects {
  const changes = new Map<string, Uint8Array | undefined>();
  for (const write of writes.filter(mayHaveEffect)) {
    if (write.kind !== 'delete-range')
      changes.set(
        utf8Text(write.key.subarray(1)),
        write.kind === 'delete' ? undefined : write.value,
      );
    else if (
      IRREPLACEABLE.some(
        ({ start, end }) =>
          Buffer.compare(write.start, end) < 0 && Buffer.compare(start, write.end) < 0,
      )
    )
      return [UNKNOWN];
  }
  const effects = [...onSlots([...changes], read), ...onMembers([...changes], read)];
  if (changes.get(RESTORING_RECORD) !== undefined) effects.push('restore');
  if (
    changes.has(KEYRING_RECORD) &&
    hasCustodians(changes.get(KEYRING_RECORD)) !== hasCustodians(read(KEYRING_RECORD))
  )
    effects.push('switch');
  return effects;
}

function onSlots(changes: readonly Change[], read: ReadRecord): Effects {
  const ofSeal = new Map(changes.filter(([name]) => name.startsWith(SEAL_RECORDS)));
  try {
    return changedSlots({ read }, ofSeal)?.map((slot) => `slot:${slot}` as const) ?? [UNKNOWN];
  } catch (error) {
    rethrowUnless(error, ['seal.envelope-corrupt', 'store.corrupt', 'store.disk-failed']);
    return [UNKNOWN];
  }
}

/** Removals and demotions have no effect, because a stolen node must be expelled quickly. */
function onMembers(changes: readonly Change[], read: ReadRecord): Effects {
  const effects: Effect[] = [];
  const puts = (prefix: string) =>
    changes.flatMap(([name, value]) =>
      name.startsWith(prefix) && value !== undefined ? [{ name, value, before: read(name) }] : [],
    );
  /** Nodes that use up a join token. The custodians have consented to that token. */
  const invited = new Set<number | undefined>();
  for (const { value, before } of puts(joinTokenRecord(''))) {
    const { record, node } = decodeRecord<StoredToken>(value);
    if (record.usedBy === undefined) effects.push('member:join-token');
    else if (before !== undefined && decodeRecord<StoredToken>(before).record.usedBy === undefined)
      invited.add(node);
  }
  const added = new Set<number>();
  for (const { name, value, before } of puts(MEMBER_RECORDS)) {
    const { node, kind } = decodeMember(value);
    if (before === undefined) {
      added.add(node);
      const isFounder = name === memberRecord(1) && read(NEXT_NODE_RECORD) === undefined;
      if (!isFounder && !invited.has(node)) effects.push('member:join');
    } else if (kind !== 'replica' && decodeMember(before).kind === 'replica')
      effects.push(`member:promote:${node}`);
  }
  for (const { name, value, before } of puts(HOSTS_RECORDS)) {
    const node = Number(name.slice(HOSTS_RECORDS.length));
    const granted = before === undefined ? [] : decodeRecord<readonly string[]>(before);
    const hasMore = decodeRecord<readonly string[]>(value).some((host) => !granted.includes(host));
    if (hasMore && !added.has(node)) effects.push(`member:hosts:${node}`);
  }
  return effects;
}
