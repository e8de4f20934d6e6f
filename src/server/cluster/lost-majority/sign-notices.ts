import type { Barrier } from '../../../barrier/index.ts';
import { type Cancellation, utf8Text } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { Seal } from '../../../seal/index.ts';
import { canSign, signingKey } from '../records/ca-key.ts';
import {
  decodeNotice,
  type EndNotice,
  encodeNotice,
  NOTICE_RECORDS,
  noticeRecord,
  signNotice,
} from '../records/end-notice.ts';
import type { SystemRecords } from '../records/system-records.ts';

const NOTICES_MAX = 1_000;
/** Far below `NOTICES_MAX`, so that frequent scaling cannot hide the notice of a lost node. */
const SURPLUS_NOTICES_MAX = 100;

export interface NoticeDeps {
  readonly records: SystemRecords;
  readonly identity: { readonly clusterId: string };
}

/** Signs notices as soon as the CA can, because the cluster may still be sealed when they are written. */
export async function signEndNotices(
  deps: NoticeDeps,
  barrier: Barrier,
  signal: Cancellation,
): Promise<void> {
  const { records, identity } = deps;
  const unsigned = await noticesThat(records, ({ signature }) => signature === undefined);
  const key = unsigned.length === 0 ? undefined : keyOfCa(records, barrier);
  if (key === undefined) return;
  for (const { name, node, notice } of unsigned) {
    const signed = signNotice({ clusterId: identity.clusterId, node }, notice, key);
    await replace(records, name, signed, signal);
  }
}

/** Marks nodes that were written off in the HSMs, too, for a node that comes back and reaches no other node. */
export async function markGoneNodes(
  { records, log }: NoticeDeps & { readonly log: Logger },
  seal: Pick<Seal, 'markGone'>,
  signal: Cancellation,
): Promise<void> {
  const unmarked = await noticesThat(records, ({ isMarked }) => !isMarked);
  for (const { name, node, notice } of unmarked) {
    await seal.markGone(node);
    await replace(records, name, { ...notice, isMarked: true }, signal);
    log.info({ gone: node }, 'Marked a node in the HSMs as permanently lost');
  }
}

/** The changes that store the notice for a surplus member, and delete the oldest such notices. */
export async function surplusNoticeChanges(
  records: SystemRecords,
  node: number,
  atMs: number,
): Promise<Map<string, Uint8Array | undefined>> {
  const stored = await noticesThat(records, ({ isSurplus = false }) => isSurplus);
  const newestFirst = stored.sort((a, b) => b.notice.atMs - a.notice.atMs);
  const changes = new Map<string, Uint8Array | undefined>(
    newestFirst.slice(SURPLUS_NOTICES_MAX - 1).map(({ name }) => [name, undefined]),
  );
  // It counts as marked, so that no leader of any release puts it into the HSMs.
  return changes.set(noticeRecord(node), encodeNotice({ atMs, isSurplus: true, isMarked: true }));
}

async function noticesThat(records: SystemRecords, isWanted: (notice: EndNotice) => boolean) {
  const found = await records.list(NOTICE_RECORDS, NOTICES_MAX);
  return found.flatMap(({ name, value }) => {
    const notice = decodeNotice(utf8Text(value));
    if (notice === undefined || !isWanted(notice)) return [];
    return [{ name, node: Number(name.slice(NOTICE_RECORDS.length)), notice }];
  });
}

/** Updates a stored notice. If it was changed meanwhile, the next run tries again. */
async function replace(
  records: SystemRecords,
  name: string,
  notice: EndNotice,
  signal: Cancellation,
): Promise<void> {
  const before = records.get(name);
  if (before === undefined) return;
  const expected = new Map([[name, before.revision]]);
  await records.write(new Map([[name, encodeNotice(notice)]]), expected, signal);
}

/** The private key with which the CA signs now; undefined if it cannot be decrypted. */
export function keyOfCa(records: SystemRecords, barrier: Barrier): string | undefined {
  if (!canSign(records, barrier)) return undefined;
  const { name, place } = signingKey(records);
  const record = records.get(name);
  return record && utf8Text(barrier.openValue(place, record.value));
}
