import {
  type Clock,
  earliestMs,
  type Random,
  StrongroomError,
  utf8Text,
} from '../../../lib/index.ts';
import type { Revision } from '../../../store/index.ts';
import { JOIN_TOKEN_TTL_MS } from '../../../vault/index.ts';
import {
  checkHostNames,
  createJoinToken,
  type JoinTokenRecord,
  namesForHosts,
} from '../../cluster/certificates/index.ts';
import { DEFAULT_REGION } from '../../cluster/records/identity.ts';
import { readMembers } from '../../cluster/records/members.ts';
import { encodeJson, type SystemRecords } from '../../cluster/records/system-records.ts';
import { requirePlainNames } from './plain-names.ts';

const PREFIX = 'join-tokens/';
const WRITE_MS = 30_000;
export const TOKENS_MAX = 1_000;
/** How long a node whose answer was lost may repeat the request with a token that it has used. */
const AGAIN_MS = 60 * 60_000;

/** The stored record of a join token, and the node that it admitted. */
export interface StoredToken {
  readonly record: JoinTokenRecord;
  readonly node?: number;
  /** When the token was used. Missing in tokens that were used under the first release. */
  readonly usedAtMs?: number;
}

export const joinTokenRecord = (id: string) => `${PREFIX}${id}`;

/** The cluster's join tokens. Nobody can join with the stored records. */
export class JoinTokens {
  readonly #records: Pick<SystemRecords, 'get' | 'list' | 'write'>;
  readonly #clock: Clock;
  readonly #random: Random;

  constructor(
    records: Pick<SystemRecords, 'get' | 'list' | 'write'>,
    clock: Clock,
    random: Random,
  ) {
    this.#records = records;
    this.#clock = clock;
    this.#random = random;
  }

  /**
   * @param caFingerprint the CA that a joining node has to trust.
   * @returns the token's text, which is shown once.
   * @throws StrongroomError `request.invalid`, `request.overloaded`
   */
  async create(
    request: {
      readonly kind: string;
      readonly region: string;
      readonly ttlMs: number;
      readonly name: string;
      readonly hosts?: readonly string[];
    },
    caFingerprint: string,
  ): Promise<{ readonly joinToken: string; readonly id: string; readonly expiresAtMs: number }> {
    const kind = request.kind === '' ? 'voter' : request.kind;
    if (kind !== 'voter' && kind !== 'replica') {
      throw new StrongroomError(
        'request.invalid',
        `Cannot create a join token for a node of kind "${kind}": choose voter or replica`,
      );
    }
    requirePlainNames(request);
    checkHostNames(namesForHosts(request.hosts ?? []));
    await this.sweep();
    await this.#requireCapacity();
    const { text, record } = createJoinToken({
      caFingerprint,
      kind,
      region: request.region === '' ? await this.firstRegion() : request.region,
      name: request.name,
      hosts: request.hosts ?? [],
      ttlMs: request.ttlMs === 0 ? JOIN_TOKEN_TTL_MS : request.ttlMs,
      nowMs: this.#clock.wallMs(),
      random: this.#random,
    });
    await this.#write(new Map([[joinTokenRecord(record.id), encodeJson({ record })]]));
    return { joinToken: text, id: record.id, expiresAtMs: record.expiresAtMs };
  }

  /** The tokens that can still be used. */
  async list(): Promise<readonly JoinTokenRecord[]> {
    const nowMs = this.#clock.wallMs();
    const stored = await this.#stored();
    return stored
      .map(({ record }) => record)
      .filter(({ usedBy, expiresAtMs }) => usedBy === undefined && expiresAtMs > nowMs);
  }

  /** Revokes a join token. Succeeds if it does not exist, because nobody can join with it then. */
  async withdraw(id: string): Promise<void> {
    if (!/^[0-9a-f]{32}$/.test(id)) {
      throw new StrongroomError(
        'request.invalid',
        'Cannot revoke a join token: its id must have 32 hex digits; strongroom operator members join-tokens shows them',
      );
    }
    if (this.#records.get(joinTokenRecord(id)) === undefined) return;
    await this.#write(new Map([[joinTokenRecord(id), undefined]]));
  }

  /** On the leader: deletes tokens that are of no use any more. */
  async sweep(): Promise<void> {
    const nowMs = earliestMs(this.#clock);
    const spent = (await this.#stored()).filter(({ record, usedAtMs }) => {
      if (record.usedBy === undefined) return record.expiresAtMs <= nowMs;
      return (usedAtMs ?? record.expiresAtMs) + AGAIN_MS <= nowMs;
    });
    if (spent.length === 0) return;
    await this.#write(new Map(spent.map(({ record }) => [joinTokenRecord(record.id), undefined])));
  }

  /**
   * Returns the region of the first node, because a cluster with one region seldom calls it "local". Once that node is
   * gone, the oldest voter counts, because the oldest member may be a read replica far away.
   */
  async firstRegion(): Promise<string> {
    const members = await readMembers(this.#records);
    const byAge = members.toSorted((a, b) => a.node - b.node);
    const first = byAge.find(({ node, kind }) => node === 1 || kind === 'voter');
    return first?.region ?? DEFAULT_REGION;
  }

  async #requireCapacity(): Promise<void> {
    if ((await this.#stored()).length < TOKENS_MAX) return;
    throw new StrongroomError(
      'request.overloaded',
      `Cannot create a join token: there are ${TOKENS_MAX} already; revoke those that are not needed`,
    );
  }

  async #stored(): Promise<readonly StoredToken[]> {
    const found = await this.#records.list(PREFIX, TOKENS_MAX);
    return found.map(({ value }) => JSON.parse(utf8Text(value)) as StoredToken);
  }

  async #write(changes: ReadonlyMap<string, Uint8Array | undefined>): Promise<void> {
    await this.#records.write(changes, new Map<string, Revision>(), AbortSignal.timeout(WRITE_MS));
  }
}
