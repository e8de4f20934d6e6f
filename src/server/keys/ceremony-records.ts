import { type Cancellation, invalidRequest, utf8Bytes, utf8Text } from '../../lib/index.ts';
import { CEREMONIES_RECORD } from '../../seal/index.ts';
import type { Revision } from '../../store/index.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

/** Limit for recorded ceremonies: enough for a few a year over decades. */
const CEREMONIES_MAX = 500;

interface Ceremony {
  readonly ceremony: string;
  readonly kind: string;
  readonly head: string;
}

/**
 * Adds a ceremony to those that created this cluster's keys. Entries are never removed or replaced, so an old
 * transcript can be verified against this list for as long as the cluster lives.
 *
 * @throws StrongroomError `request.invalid`
 */
export async function recordCeremony(
  records: Pick<SystemRecords, 'get' | 'write'>,
  { ceremony, kind, head }: Ceremony,
  signal: Cancellation,
): Promise<void> {
  const isFit =
    /^[0-9a-f]{32}$/.test(ceremony) && /^[0-9a-f]{64}$/.test(head) && /^[a-z-]{1,32}$/.test(kind);
  if (!isFit) throw invalid('its id, its kind or its digest is malformed');
  for (;;) {
    const before = records.get(CEREMONIES_RECORD);
    const stored =
      before === undefined ? [] : (JSON.parse(utf8Text(before.value)) as readonly Ceremony[]);
    const same = stored.find((candidate) => candidate.ceremony === ceremony);
    if (same?.head === head) return;
    if (same !== undefined) throw invalid('another transcript of it is already recorded');
    if (stored.length >= CEREMONIES_MAX) throw invalid(`${CEREMONIES_MAX} are already recorded`);
    const value = utf8Bytes(JSON.stringify([...stored, { ceremony, kind, head }]));
    const isWritten = await records.write(
      new Map([[CEREMONIES_RECORD, value]]),
      new Map([[CEREMONIES_RECORD, before?.revision ?? (0 as Revision)]]),
      signal,
    );
    if (isWritten) return;
  }
}

const invalid = (why: string) => invalidRequest(`Cannot record this ceremony: ${why}`);
