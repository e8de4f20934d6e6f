import { createHash } from 'node:crypto';
import {
  type Barrier,
  isInMount,
  isSealWrapped,
  kindOfKey,
  type Location,
} from '../../../barrier/index.ts';
import {
  hex,
  invalidRequest,
  lengthPrefixed,
  type Payload,
  StrongroomError,
  utf8Bytes,
} from '../../../lib/index.ts';
import { absent } from '../../plugin/messages/message.ts';
import type { FieldSpec, MessageSpec, OperationFace } from '../../plugin/operations/operation.ts';
import { mountedKind } from '../../records/lease-record.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { decodeRecord, encodeRecord, systemKind } from '../../records/record-areas.ts';
import { DAMAGED, unlessDamaged } from '../../storage/damaged.ts';
import { SYSTEM_MOUNT } from '../../storage/system-record.ts';

export const REQUEST_ID_BYTES_MIN = 16;
export const REQUEST_ID_BYTES_MAX = 64;
/** The largest stored response for a retry: less than the store's limit, even after encryption. */
const RECEIPT_BYTES_MAX = 12 * 1024;

/**
 * The internal form of a client's request id. It depends on the caller and the request, so that a foreign or reused
 * id never returns the response to something else.
 *
 * This is part of the protocol: during an update, the first attempt and its retry may reach nodes of different
 * versions. If they computed different ids, the request would be executed twice.
 *
 * @throws StrongroomError `request.invalid` for an id of the wrong length.
 */
export function scopedRequestId(options: {
  readonly requestId: Uint8Array;
  readonly tokenHash: string;
  readonly namespace: NamespaceRef;
  readonly operation: Pick<OperationFace, 'name' | 'request'>;
  /** The payload after its validation. */
  readonly payload: Payload;
}): Uint8Array {
  const { requestId, operation } = options;
  if (requestId.length < REQUEST_ID_BYTES_MIN || requestId.length > REQUEST_ID_BYTES_MAX) {
    throw invalidRequest(
      `Invalid request: its id must have ${REQUEST_ID_BYTES_MIN} to ${REQUEST_ID_BYTES_MAX} bytes`,
    );
  }
  const scope = lengthPrefixed(
    requestId,
    utf8Bytes(options.tokenHash),
    options.namespace.uuid,
    utf8Bytes(operation.name),
    ...canonical(operation.request, options.payload),
  );
  return new Uint8Array(createHash('sha256').update(scope).digest());
}

/**
 * The payload without its byte fields, followed by those. Checked payloads have their fields in the declared order. A
 * `Buffer` and a `Uint8Array` give the same result, because a retry may arrive over another protocol.
 */
function canonical(spec: MessageSpec, payload: Payload): readonly Uint8Array[] {
  const bytes: Uint8Array[] = [];
  const outline = utf8Bytes(JSON.stringify(outlineOf(spec, payload, bytes)));
  return [outline, ...bytes];
}

/**
 * The outline of a message for its request id. It leaves out missing and default values, so that new fields in later
 * versions don't change the id.
 */
function outlineOf(spec: MessageSpec, message: Payload, bytes: Uint8Array[]): Payload {
  const outline: Record<string, unknown> = {};
  for (const name in message) {
    const field = spec[name];
    const value = message[name];
    if (field === undefined || value === undefined || isDefault(field, value)) continue;
    outline[name] = withoutBytes(field.type, value, bytes);
  }
  return outline;
}

function isDefault(field: FieldSpec, value: unknown): boolean {
  if (value instanceof Uint8Array) return field.optional !== true && value.length === 0;
  const absentValue = absent(field);
  if (typeof absentValue !== 'object') return value === absentValue;
  return Object.keys(value as object).length === 0;
}

function withoutBytes(type: FieldSpec['type'], value: unknown, bytes: Uint8Array[]): unknown {
  if (value instanceof Uint8Array) {
    bytes.push(value);
    return bytes.length;
  }
  if (typeof type === 'string') return value;
  if ('message' in type) return outlineOf(type.message, value as Payload, bytes);
  return (value as readonly unknown[]).map((item) => withoutBytes(type.list, item, bytes));
}

/** The namespace and mount of a request that may be retried. */
export interface ReceiptOwner {
  readonly namespace: NamespaceRef;
  readonly mount: MountRef | undefined;
}

/** Encrypts a response for a possible retry, because it may contain a new token and is stored in the log. */
export function sealReceipt(
  barrier: Barrier,
  owner: ReceiptOwner,
  requestId: Uint8Array,
  response: Payload,
): Uint8Array {
  let plain = encodeRecord(response);
  // If the response is too long, the fields that a retry can do without or read again are dropped.
  for (const dropped of [LONG_FIELDS, [...LONG_FIELDS, ...POLICY_FIELDS]])
    if (plain.length > RECEIPT_BYTES_MAX) plain = encodeRecord(without(response, dropped));
  return barrier.sealValue(receiptLocation(owner, requestId), plain);
}

export function openReceipt(
  barrier: Barrier,
  owner: ReceiptOwner,
  requestId: Uint8Array,
  receipt: Uint8Array | undefined,
): Payload {
  if (receipt === undefined) return {};
  if (receipt.length === 0) {
    throw new StrongroomError(
      'raft.outcome-unknown',
      'An earlier attempt succeeded, but its response is no longer stored. Read the current state before you retry',
      { details: { isFinal: true } },
    );
  }
  const response = unlessDamaged(() =>
    barrier.openValue(receiptLocation(owner, requestId), receipt),
  );
  if (response !== DAMAGED) return decodeRecord<Payload>(response);
  throw new StrongroomError(
    'raft.outcome-unknown',
    'An earlier attempt succeeded, but its response cannot be decrypted, so a restore has probably undone it. Read the current state before you retry',
    { details: { isFinal: true } },
  );
}

/** Whether a store key is that of a response which is stored only for a retry, and so belongs in no backup. */
export function isForRetries(key: Uint8Array): boolean {
  return kindOfKey(key) === systemKind.openedAnswer && isInMount(key, SYSTEM_MOUNT);
}

const LONG_FIELDS: readonly string[] = ['customMetadata', 'meta', 'warnings'];
/** Only dropped for a token with hundreds of policies. A lookup of the token shows them. */
const POLICY_FIELDS: readonly string[] = ['policies', 'identityPolicies'];

function without(response: Payload, fields: readonly string[]): Payload {
  return Object.fromEntries(Object.entries(response).filter(([name]) => !fields.includes(name)));
}

/** The encryption context of a receipt. For a seal-wrapped mount, it is as well protected as the data. */
function receiptLocation({ namespace, mount }: ReceiptOwner, requestId: Uint8Array): Location {
  const path = [hex(requestId)];
  return mount !== undefined && isSealWrapped(mount.uuid)
    ? { namespace: namespace.uuid, mount: mount.uuid, kind: mountedKind.receipt, path }
    : { namespace: namespace.uuid, mount: SYSTEM_MOUNT, kind: systemKind.receipt, path };
}
