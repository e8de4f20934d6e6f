/** Runs the items of a request in order, and builds its Response Message. */
import { type Cancellation, StrongroomError } from '../../../../lib/index.ts';
import { resultReasons, tags } from '../protocol/constants.ts';
import { fieldIn, typed } from '../protocol/fields.ts';
import { refuse } from '../protocol/refuse.ts';
import {
  dateOf,
  decode,
  encode,
  encodedBytes,
  type Item,
  item,
  structure,
} from '../protocol/ttlv.ts';
import { versionItem } from '../protocol/versions.ts';
import { objectName } from '../records.ts';
import { servedNames, servedOperations } from '../served-operations.ts';
import type { ClientSession } from './client-session.ts';
import { apparentVersion, type BatchItem, minorVersionOf, readRequest } from './read-request.ts';

const SUCCESS = item('ResultStatus', 'enumeration', 0);
const FAILED = item('ResultStatus', 'enumeration', 1);
const ENVELOPE_BYTES = responseMessage(0, 0, []).length;

const REASONS: Readonly<Record<string, keyof typeof resultReasons>> = {
  'auth.permission-denied': 'PermissionDenied',
  'mount.not-found': 'AuthenticationNotSuccessful',
  'kmip.not-found': 'AuthenticationNotSuccessful',
};

/** Never throws, because every failure has a response. */
export async function respond(
  session: ClientSession,
  bytes: Uint8Array,
  signal: Cancellation,
): Promise<Buffer> {
  let minorVersion = apparentVersion(bytes);
  let request: ReturnType<typeof readRequest>;
  try {
    const message = typed(decode(bytes), 'structure');
    minorVersion = minorVersionOf(message);
    request = readRequest(message);
  } catch (error) {
    return await rejectMessage(session, error, minorVersion);
  }
  const results: Item[] = [];
  let bytesLeft = request.responseBytesMax - ENVELOPE_BYTES;
  /** The ID Placeholder. A failure empties it, so that the next item can't hit an earlier object by mistake. */
  let placeholder: string | undefined;
  /** The previous item's object, for batches in which no operation has set the placeholder. */
  let previous: string | undefined;
  for (const batchItem of request.items) {
    const { operation, batchId } = batchItem;
    const result = (...fields: readonly Item[]) =>
      structure('BatchItem', [
        item('Operation', 'enumeration', operation),
        batchId && item('UniqueBatchItemId', 'bytes', batchId),
        ...fields,
      ]);
    const add = (...fields: readonly Item[]) => {
      const added = result(...fields);
      results.push(added);
      bytesLeft -= encodedBytes(added);
    };
    try {
      const { name, ...resolved } = await resolve(
        session,
        batchItem,
        minorVersion,
        placeholder ?? previous,
      );
      const responseBytesMax = Math.max(0, bytesLeft - encodedBytes(result(SUCCESS)));
      const response = await session.run(
        name,
        { ...resolved, minorVersion, responseBytesMax },
        signal,
      );
      previous = response.ids[0];
      if (name === 'locate' || name === 'export' || servedOperations[name].capability === 'create')
        placeholder = previous;
      add(SUCCESS, decode(Buffer.from(response.payload, 'base64')));
    } catch (error) {
      placeholder = undefined;
      previous = undefined;
      add(...failure(session, error));
      if (!request.continues) break;
    }
  }
  return responseMessage(minorVersion, session.clock.wallMs(), results);
}

/** The response to a message of which nothing has run. Every client can read version 1.0. */
export async function rejectMessage(
  session: ClientSession,
  error: unknown,
  minorVersion = 0,
): Promise<Buffer> {
  await session.audit(error);
  const result = structure('BatchItem', failure(session, error));
  return responseMessage(minorVersion, session.clock.wallMs(), [result]);
}

/** Finds an item's operation and object. The id leaves the payload, so a handler sees only the one that policies see. */
async function resolve(
  session: ClientSession,
  { operation, payload }: BatchItem,
  minorVersion: number,
  placeholder: string | undefined,
) {
  try {
    const name =
      servedNames.find((served) => servedOperations[served].code === operation) ??
      refuse('OperationNotSupported', `The operation 0x${operation.toString(16)} is not supported`);
    if ((name === 'import' || name === 'export') && minorVersion < 4)
      refuse('OperationNotSupported', 'Import and Export need KMIP 1.4');
    if (name === 'import') return { name, ...importOf(payload) };
    if (servedOperations[name].target !== 'existing')
      return { name, id: '', payload: encode(structure('RequestPayload', payload)) };
    const id =
      fieldIn(payload, 'UniqueIdentifier', 'text') ??
      placeholder ??
      refuse(
        'MissingData',
        'The item names no object, and the previous one has not returned exactly one',
      );
    const others = payload.filter(({ tag }) => tag !== tags.UniqueIdentifier);
    return { name, id: objectName(id), payload: encode(structure('RequestPayload', others)) };
  } catch (error) {
    await session.audit(error);
    throw error;
  }
}

/** The id stays in the payload, because its name in paths may be a hash. */
function importOf(payload: readonly Item[]) {
  const id =
    fieldIn(payload, 'UniqueIdentifier', 'text') ??
    refuse('MissingData', 'The field UniqueIdentifier is missing');
  return {
    id: objectName(id),
    replaces: fieldIn(payload, 'ReplaceExisting', 'boolean') === true,
    payload: encode(structure('RequestPayload', payload)),
  };
}

/** Only a missing object is Item Not Found, because clients react to that by creating a new key. */
function failure({ log }: ClientSession, error: unknown): Item[] {
  const known = error instanceof StrongroomError ? error : undefined;
  if (known === undefined)
    log.error({ error: String(error) }, 'A KMIP request has failed unexpectedly');
  const name =
    known?.code.toString() === 'kmip.refused'
      ? known.details['reason']
      : REASONS[known?.code ?? ''];
  const reason = Object.entries(resultReasons).find(([candidate]) => candidate === name)?.[1];
  return [
    FAILED,
    item('ResultReason', 'enumeration', reason ?? resultReasons.GeneralFailure),
    item('ResultMessage', 'text', known?.message ?? "Internal error: see the node's log"),
  ];
}

function responseMessage(minorVersion: number, nowMs: number, results: readonly Item[]): Buffer {
  const header = structure('ResponseHeader', [
    versionItem(minorVersion),
    item('TimeStamp', 'date', dateOf(nowMs)),
    item('BatchCount', 'integer', results.length),
  ]);
  return encode(structure('ResponseMessage', [header, ...results]));
}
