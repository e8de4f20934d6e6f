import { StrongroomError } from '../../../lib/index.ts';
import type { messages, ResponseOf } from '../../../lib/wire/index.ts';
import type { RestoreSecretsRequest } from '../../../vault/index.ts';
import { batchesBySize } from '../restore/restore-batches.ts';
import { heldBack } from './held-back.ts';
import type { FoundRecord, KeyRange, SearchedSnapshot } from './search-snapshot.ts';

/** Limit for the secrets of one restore. Their histories are small, and this many fit into memory. */
const SECRETS_MAX = 100_000;
/** The most secrets in one request. */
const BATCH_RECORDS = 500;

type RequestedSecrets = Omit<
  RestoreSecretsRequest,
  'clusterId' | 'takenAtMs' | 'seal' | 'step' | 'records'
>;

type SendRequest = (
  request: RestoreSecretsRequest,
) => Promise<ResponseOf<'cluster.restoreSecrets'>>;

interface Picked {
  readonly history: FoundRecord;
  readonly data: KeyRange;
}

/**
 * Reads a snapshot once, together with a cluster that can open it. The cluster says which records it needs, and gets
 * those. Only single secrets are sent there, and only after the whole file was checked.
 *
 * @returns the result for each secret, in batches as they are done.
 */
export async function* takeSecretsBack(
  snapshot: SearchedSnapshot,
  request: RequestedSecrets,
  send: SendRequest,
): AsyncGenerator<readonly messages.ClusterRestoredSecret[]> {
  const { clusterId, takenAtMs } = snapshot;
  const seal = [...snapshot.seal];
  /** The records of the namespace and the mount, which each request needs. */
  const parents: FoundRecord[] = [];
  const step = (name: string, records: readonly FoundRecord[] = []) =>
    send({ ...request, clusterId, takenAtMs, seal, step: name, records: [...parents, ...records] });
  let response = await step('');
  while (['namespace', 'key', 'mount'].includes(response.next)) {
    const [range] = response.wanted;
    if (response.next === 'key') {
      const record = range && snapshot.keyRecord(range.start);
      if (record !== undefined) seal.push(record);
    } else for await (const record of snapshot.find(range)) parents.push(record);
    response = await step(response.next);
  }
  const picked: Picked[] = [];
  const found = snapshot.find(response.wanted[0]);
  for await (const histories of batchesBySize(found, sizeOf, BATCH_RECORDS)) {
    const { secrets, wanted } = await step('history', histories);
    const gone: messages.ClusterRestoredSecret[] = [];
    for (const [at, history] of histories.entries()) {
      const [range, secret] = [wanted[at], secrets[at]];
      if (range === undefined || secret === undefined) continue;
      if (range.start.length === 0) gone.push(secret);
      else picked.push({ history, data: range });
    }
    if (gone.length > 0) yield gone;
    if (picked.length > SECRETS_MAX) throw tooMany();
  }
  picked.sort((a, b) => Buffer.compare(a.data.start, b.data.start));
  const batches = batchesBySize(
    withData(snapshot, picked),
    (records) => sizeOf(...records),
    BATCH_RECORDS,
  );
  for await (const batch of heldBack(batches, () => snapshot.finish())) {
    yield (await step('data', batch.flat())).secrets;
  }
}

async function* withData(snapshot: SearchedSnapshot, picked: readonly Picked[]) {
  for (const { history, data } of picked) {
    const records = [history];
    for await (const record of snapshot.find(data)) records.push(record);
    yield records;
  }
}

function sizeOf(...records: readonly FoundRecord[]): number {
  return records.reduce((bytes, { key, value }) => bytes + key.length + value.length, 0);
}

function tooMany(): StrongroomError {
  return new StrongroomError(
    'request.too-large',
    `Cannot restore more than ${SECRETS_MAX} secrets at once: name a folder below, or restore the whole snapshot`,
  );
}
