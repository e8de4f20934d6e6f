/**
 * What a tenant may see of the audit log. Its records are selected by the id of its namespace, never by the path, which
 * another namespace may have had before. Everything is removed before a record is compared with a search, so a search
 * cannot test for what it doesn't show.
 */
import { hex, isPayload, type Payload } from '../../../lib/index.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';

/** The members of any record that a tenant sees. All others are about the node, its chain or the caller. */
const OF_ANY_CALLER = ['type', 'time', 'operation', 'path', 'error', 'refusal'];
/** The further members of a request whose token doesn't belong to a namespace above. */
const OF_OWN_CALLER = [
  ...OF_ANY_CALLER,
  'correlationId',
  'remoteAddress',
  'role',
  'check',
  'request',
  'requestValues',
  'requestPlain',
];
const OF_RESPONSE = ['response', 'responseValues', 'responsePlain'];

const OF_VALUES = /^(?:request|response)/;

const HASH = /(hmac-(?:sha256|sealed):)[0-9a-f]{64}/g;
/** Positions are encrypted with a Feistel network. Two halves of 26 bits fit into a number. */
const HALF = 2 ** 26;
const ROUNDS = [0, 1, 2, 3, 4, 5];

export interface TenantViewDeps {
  /** The keyed hash of the audit log. */
  readonly hash: (value: string) => string;
  readonly isLogin: (operation: string) => boolean;
  /** The present path of a namespace; undefined if it is gone. @param id in hex. */
  readonly pathOf: (id: string) => string | undefined;
}

export class TenantView {
  /** The id of the tenant's namespace in hex, which each of its records contains. */
  readonly id: string;
  readonly namespace: NamespaceRef;
  readonly #deps: TenantViewDeps;
  readonly #depth: number;

  constructor(namespace: NamespaceRef, deps: TenantViewDeps) {
    this.id = hex(namespace.uuid);
    this.namespace = namespace;
    this.#deps = deps;
    this.#depth = namespace.path.split('/').length;
  }

  /** The part of a record that the tenant may see, still with the hashes of the log; undefined if it isn't theirs. */
  recordOf(record: Payload): Payload | undefined {
    const { namespaceIds: ids, namespace: recorded, auth, touched } = record;
    if (!Array.isArray(ids) || ids[this.#depth - 1] !== this.id) return undefined;
    // The response to an unauthenticated client has no path of a namespace.
    const then = typeof recorded === 'string' ? recorded : this.#deps.pathOf(String(ids.at(-1)));
    const top = (then ?? this.namespace.path).split('/').slice(0, this.#depth).join('/');
    // An undelete may have given the namespace another name.
    const present = (path: unknown) =>
      typeof path === 'string' && `${path}/`.startsWith(`${top}/`)
        ? this.namespace.path + path.slice(top.length)
        : undefined;
    const namespace = present(then) ?? this.namespace.path;
    const secrets = (Array.isArray(touched) ? touched : []).filter(isPayload).flatMap((secret) => {
      const inside = present(secret['namespace'] ?? then);
      return inside === undefined ? [] : [{ ...secret, namespace: inside }];
    });
    const shown = { namespace, ...(touched === undefined ? {} : { touched: secrets }) };
    if (!isPayload(auth)) {
      // Anonymous operations show more to an operator, whom the record doesn't name.
      const isLogin = this.#deps.isLogin(String(record['operation']));
      // The second step of a login may be for another namespace, so only the id of its entity is shown.
      const { operation, response } = record;
      const isSecondStep = operation === 'mfa.validate' && isPayload(response);
      const person = isSecondStep ? { response: picked(response, ['entityId']) } : {};
      return { ...picked(record, OF_OWN_CALLER, isLogin ? OF_RESPONSE : []), ...person, ...shown };
    }
    const home = present(auth['namespace']);
    if (home !== undefined)
      return {
        ...picked(record, OF_OWN_CALLER, OF_RESPONSE),
        ...shown,
        auth: { ...auth, namespace: home },
      };
    const guest = record['asGuest'] === true ? { guestId: auth['entityId'] } : {};
    return { ...picked(record, OF_ANY_CALLER), ...shown, auth: { isFromAbove: true, ...guest } };
  }

  /** Replaces the log's hashes with the tenant's own, which can't be compared with those of anybody else. */
  rehashed(text: string): string {
    return text.replace(HASH, (hash, prefix: string) => prefix + this.#digest(hash));
  }

  /** Encrypts the number of a record, because the distance between two shows how busy the other tenants are. */
  hiddenPosition(sequence: number): number {
    return this.#permuted(sequence, ROUNDS);
  }

  sequenceOf(hiddenPosition: number): number {
    return this.#permuted(hiddenPosition, ROUNDS.toReversed());
  }

  /** 0 means no position, and stays 0. */
  #permuted(position: number, rounds: readonly number[]): number {
    if (position === 0) return 0;
    let left = Math.floor(position / HALF) % HALF;
    let right = position % HALF;
    for (const round of rounds) {
      const mask = Number.parseInt(this.#digest(`${round} ${right}`).slice(0, 8), 16) % HALF;
      [left, right] = [right, left ^ mask];
    }
    return right * HALF + left;
  }

  #digest(text: string): string {
    return this.#deps.hash(`tenant ${this.id} ${text}`).slice(-64);
  }
}

/** Values have no hashes, because a tenant could send guesses of a password in a request, and compare theirs. */
function picked(record: Payload, ...lists: readonly (readonly string[])[]): Payload {
  const names = lists.flat().filter((name) => name in record);
  const withoutHashes = (value: unknown): unknown =>
    JSON.parse(JSON.stringify(value).replace(HASH, '$1hidden'));
  return Object.fromEntries(
    names.map((name) => [name, OF_VALUES.test(name) ? withoutHashes(record[name]) : record[name]]),
  );
}
