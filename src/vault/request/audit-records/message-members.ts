import { type Payload, type Steps } from '../../../lib/index.ts';
import type { OperationFace } from '../../plugin/operations/operation.ts';
import type { Caller } from '../../records/caller.ts';
import type { MountRef } from '../../records/mount-record.ts';
import {
  type AuditHasher,
  type FormattedFields,
  formatLongFields,
  hashedJson,
} from './audit-hash.ts';
import { plainValues } from './plain-values.ts';
import { ValueHashes } from './value-hashes.ts';

const PLAIN_KEYS = { request: 'auditNonHmacRequestKeys', response: 'auditNonHmacResponseKeys' };

interface Recorded {
  readonly operation: Pick<OperationFace, 'pathTemplate' | 'request' | 'response'>;
  readonly caller: Caller | undefined;
  readonly mount?: MountRef | undefined;
}

/** Formats the members `request`, `requestValues` and `requestPlain` of an audit record, or those of the response. */
export class MessageMembers {
  readonly #hash: AuditHasher;
  readonly #values: ValueHashes;

  constructor(hash: AuditHasher) {
    this.#hash = hash;
    this.#values = new ValueHashes(hash);
  }

  /** Does the slow part of `of` beforehand, for a request that is allowed. */
  *formatLong(
    side: 'request' | 'response',
    { operation, caller }: Recorded,
    payload: Payload,
  ): Steps<FormattedFields> {
    const values = this.#values;
    return yield* formatLongFields(operation[side], payload, this.#hash, function* (json, hashed) {
      if (side === 'response' || caller !== undefined) yield* values.prepare(json, hashed);
    });
  }

  of(
    side: 'request' | 'response',
    { operation, caller, mount }: Recorded,
    payload: Payload,
    formatted?: FormattedFields,
    hash = this.#hash,
    isRefused = false,
  ): string {
    const isRequest = side === 'request';
    const spec = isRequest ? operation.request : operation.response;
    let values = '';
    let members = isRequest ? ',"request":' : ',"response":';
    const onValues = (json: unknown, hashed: string) => {
      // Clients without rights must not be able to fill the log with hashes.
      if (!isRequest || (caller !== undefined && !isRefused))
        values = this.#values.of(json, hashed);
    };
    members += hashedJson(spec, payload, hash, onValues, formatted);
    if (values !== '')
      members += `${isRequest ? ',"requestValues":[' : ',"responseValues":['}${values}]`;
    // Terraform sends [""] for no keys.
    const keys = mount?.tuning?.lists?.[PLAIN_KEYS[side]]?.filter((key) => key !== '');
    if (keys === undefined || keys.length === 0) return members;
    const plain = plainValues(spec, payload, keys, isRequest ? operation.pathTemplate : '');
    return plain === undefined ? members : `${members},"${side}Plain":${plain}`;
  }
}
