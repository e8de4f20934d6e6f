import { invalidRequest, type Payload, parseExactly } from '../../../../../lib/index.ts';
import {
  type Converter,
  eachEntry,
  type Item,
  lesser,
  msOfNs,
  msOfTime,
  type OldMount,
} from '../../converter.ts';
import { fateOf, findToken } from './old-tokens.ts';

const what = 'leases';

export interface LeaseEntry {
  /** What the client has received last, which may be the empty response of a renewal. */
  readonly data?: Payload | null;
  /** Null for a wrapped response, whose token has its lease under the path of the request. */
  readonly secret: {
    readonly lease: number;
    readonly max_ttl?: number;
    readonly renewable: boolean;
    readonly internal_data: {
      readonly secret_type: string;
      readonly service_account_name?: string;
    };
  } | null;
  readonly client_token: string;
  readonly issue_time: string;
  readonly expire_time: string;
  readonly last_renewal_time: string;
}

/** A lease for the `leaseImporter` of an engine. */
interface ConvertedLease {
  readonly importer: string;
  readonly data: object | string;
  /** The time at which the credential expires at its server, so that no renewal goes beyond it. */
  readonly untilMs?: number;
  /** The credential itself, if the engine stores it. */
  readonly credential?: Item | undefined;
}

/**
 * Converts what an engine has stored in a lease.
 * @returns undefined if no vault can renew or revoke the credential.
 * @throws StrongroomError if the credential could not be revoked here.
 */
export type LeaseConverter<Internal = never> = (
  internal: Internal,
  lease: Pick<OldMount, 'storage'> &
    Pick<LeaseEntry, 'data'> & {
      readonly path: string;
      readonly issuedAtMs: number;
      readonly endsAtMs: number;
      readonly ttlMs: number;
    },
) => ConvertedLease | undefined;

/** By the old vault's name for the type of the secret, or "*" for all. */
type LeaseConverters = Readonly<Record<string, LeaseConverter>>;

/** Adds an engine's leases to its converter. */
export function withLeases(converter: Converter, leases: LeaseConverters): Converter {
  return {
    ...converter,
    hasLeases: true,
    async *convert(mount) {
      yield* converter.convert(mount);
      yield* leaseItems(mount, leases);
    },
  };
}

/** Converts the leases of an engine, also the expired ones, which are then revoked at the cut-over. */
export function* leaseItems(
  { at, namespace, storage }: OldMount,
  converters: LeaseConverters,
): Generator<Item> {
  const nowMs = Date.now();
  let count = 0;
  const items = eachEntry(namespace.storage.within(`sys/expire/id/${at}/`), '', what, (entry) => {
    const { secret, ...lease } = parseExactly(entry.bytes().toString()) as LeaseEntry;
    if (secret === null) return undefined;
    const { secret_type: type } = secret.internal_data;
    const convert = converters[Object.hasOwn(converters, type) ? type : '*'];
    if (convert === undefined)
      throw invalidRequest(`leases of the type "${type}" cannot be imported`);
    const token = findToken(namespace, lease.client_token);
    const fate = token && fateOf(token, nowMs).kind;
    const issuedAtMs = msOfTime(lease.issue_time);
    // Without its token, a lease must still end when that token would have ended.
    const tokenEndMs = fate === 'ended' ? issuedAtMs : fate === 'comes' ? 0 : token?.endsAtMs;
    const endsAtMs = Math.min(msOfTime(lease.expire_time), tokenEndMs || Number.POSITIVE_INFINITY);
    const converted = convert(secret.internal_data as never, {
      path: entry.name.slice(0, entry.name.lastIndexOf('/')),
      data: lease.data ?? null,
      ttlMs: msOfNs(secret.lease),
      storage,
      issuedAtMs,
      endsAtMs,
    });
    if (converted === undefined) return void count++;
    const { importer, data, untilMs = 0, credential } = converted;
    const value = {
      issuedAtMs,
      endsAtMs,
      ttlMs: msOfNs(secret.lease),
      maxTtlMs: lesser(msOfNs(secret.max_ttl), untilMs && untilMs - issuedAtMs),
      renewable: secret.renewable,
      renewedAtMs: msOfTime(lease.last_renewal_time),
      token:
        fate === 'comes'
          ? { namespace: token?.namespace.path, accessor: token?.entry.accessor }
          : undefined,
      data,
    };
    const item: Item = { kind: 'record', what, importer, name: entry.name, value };
    return credential === undefined ? item : [item, credential];
  });
  const next = 'when its client has new credentials, revoke it in the old vault';
  for (const item of items) yield item.kind === 'left' ? { ...item, next } : item;
  const why =
    'temporary tokens that no vault can renew or revoke work until they expire, without their leases';
  if (count > 0) yield { kind: 'left', what, path: 'leases', why, count, isExpected: true };
}

/** Reports the leases of an engine whose converter doesn't bring them. */
export function* leftLeases({ at, namespace }: OldMount): Generator<Item> {
  let count = 0;
  for (const { json } of namespace.storage.entries(`sys/expire/id/${at}/`))
    if (json<LeaseEntry>().secret !== null) count++;
  if (count === 0) return;
  const why = `${count} cannot be imported, so they can't be renewed or revoked here`;
  const next = `when their clients have new credentials, revoke the prefix ${at}/ in the old vault`;
  yield { kind: 'left', what, path: 'leases', why, next, count };
}
