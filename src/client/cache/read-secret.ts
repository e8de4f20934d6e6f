import type { Payload } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';

/** A program's copy of a secret. All callers share the same frozen data. */
export interface SecretCopy {
  /** The secret's fields. Undefined if the secret, or this version of it, is deleted. */
  readonly data: Payload | undefined;
  /** The secret's version, or 0 if it no longer exists. */
  readonly version: number;
  readonly revision: number;
}

/** The result of one read of a secret. */
export interface ReadSecret {
  readonly copy: SecretCopy;
  /** The mount of the secret, and its path below that. */
  readonly mount: string;
  readonly path: string;
  /** The wall-clock time at which the request was sent, so the copy was current at least until then. */
  readonly requestedAtMs: number;
  /** How long the copy may be used after the vault last confirmed it. */
  readonly offlineTtlMs: number;
  /** When the vault stops returning this data. No notification announces that. */
  readonly expiresAtMs?: number | undefined;
  /** Approximate size in memory. */
  readonly bytes: number;
}

/** How long a copy in memory may be used while the vault is unreachable, if its secret has no `offline_ttl`. */
const OFFLINE_TTL_MS = 24 * 3_600_000;

/** Converts a response to a copy. @param requested the mount and path that the secret was requested with. */
export function readSecretCopy(
  response: ResponseOf<'kv.get'>,
  requested: { readonly mount: string; readonly path: string },
  requestedAtMs: number,
): ReadSecret {
  const { data, version, revision, offlineTtlMs = OFFLINE_TTL_MS, mount } = response;
  // The vault's mount is used, because the caller may have split the path at another point.
  const at = mount || requested.mount;
  return {
    copy: {
      data: data && frozen(JSON.parse(new TextDecoder().decode(data)) as Payload),
      version: version?.version ?? 0,
      revision,
    },
    mount: at,
    path: `${requested.mount}/${requested.path}`.slice(at.length + 1),
    requestedAtMs,
    offlineTtlMs,
    expiresAtMs: (data && version?.deletedAtMs) || undefined,
    bytes: 256 + 2 * (data?.length ?? 0),
  };
}

/** Freezes the data, because all callers share it. */
function frozen<T>(value: T): T {
  if (typeof value === 'object' && value !== null)
    for (const inner of Object.values(value)) frozen(inner);
  return Object.freeze(value);
}
