/** Reads the envelope of a Request Message (KMIP 1.4, 7.2). All of it is checked before any item runs. */
import { Fields, fieldIn } from '../protocol/fields.ts';
import { limits } from '../protocol/limits.ts';
import { refuse } from '../protocol/refuse.ts';
import type { Item } from '../protocol/ttlv.ts';
import { MINOR_VERSIONS, readVersion } from '../protocol/versions.ts';

export interface BatchItem {
  readonly operation: number;
  readonly batchId: Uint8Array | undefined;
  readonly payload: readonly Item[];
}

const MINOR_OFFSET = 51;
const continuations = { continue: 1, stop: 2, undo: 3 } as const;

/** These allow or describe something, and request nothing. The certificate alone identifies the client. */
const INFORMATIVE = [
  'AsynchronousIndicator',
  'AttestationCapableIndicator',
  'AttestationType',
  'Authentication',
  'BatchOrderOption',
  'ClientCorrelationValue',
  'ServerCorrelationValue',
  'TimeStamp',
] as const;

/** The minor version of a message that can't be decoded, from its fixed place in the header; 0 if it has none. */
export function apparentVersion(bytes: Uint8Array): number {
  return MINOR_VERSIONS.find((minor) => minor === bytes[MINOR_OFFSET]) ?? 0;
}

export function minorVersionOf(message: readonly Item[]): number {
  const header = fieldIn(message, 'RequestHeader', 'structure') ?? [];
  const version = fieldIn(header, 'ProtocolVersion', 'structure');
  return (
    (version && readVersion(version)) ??
    refuse('InvalidMessage', 'The protocol version must be 1.0 to 1.4')
  );
}

export function readRequest(message: readonly Item[]) {
  const fields = new Fields(message, ['RequestHeader', 'BatchItem']);
  const header = new Fields(fields.required('RequestHeader', 'structure'), [
    'ProtocolVersion',
    'BatchCount',
    'MaximumResponseSize',
    'BatchErrorContinuationOption',
    ...INFORMATIVE,
  ]);
  const items = fields.all('BatchItem', 'structure');
  if (items.length === 0 || items.length > limits.batchItemsMax)
    refuse('InvalidMessage', `A batch must have 1 to ${limits.batchItemsMax} items`);
  if (header.required('BatchCount', 'integer') !== items.length)
    refuse('InvalidMessage', 'The Batch Count differs from the number of items');
  const onError =
    header.optional('BatchErrorContinuationOption', 'enumeration') ?? continuations.stop;
  // One item is one transaction, so there is nothing to undo after its failure.
  if (onError === 0 || onError > (items.length === 1 ? continuations.undo : continuations.stop))
    refuse(
      'FeatureNotSupported',
      'A batch can stop or continue after an error, but cannot be undone',
    );
  const wantedBytes = header.optional('MaximumResponseSize', 'integer') || limits.responseBytesMax;
  if (wantedBytes < 0) refuse('InvalidField', 'The Maximum Response Size is negative');
  return {
    items: items.map(readItem),
    continues: onError === continuations.continue,
    responseBytesMax: Math.min(wantedBytes, limits.responseBytesMax),
  };
}

function readItem(items: readonly Item[]): BatchItem {
  const fields = new Fields(items, [
    'Operation',
    'UniqueBatchItemId',
    'RequestPayload',
    'MessageExtension',
  ]);
  for (const extension of fields.all('MessageExtension', 'structure'))
    if (fieldIn(extension, 'CriticalityIndicator', 'boolean') !== false)
      refuse('FeatureNotSupported', 'Critical message extensions are not supported');
  const batchId = fields.optional('UniqueBatchItemId', 'bytes');
  if (batchId !== undefined && batchId.length > limits.batchItemIdBytesMax)
    refuse('InvalidMessage', `A batch item's id has over ${limits.batchItemIdBytesMax} bytes`);
  return {
    operation: fields.required('Operation', 'enumeration'),
    batchId,
    payload: fields.optional('RequestPayload', 'structure') ?? [],
  };
}
