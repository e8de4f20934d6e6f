/** Finds the tokens of the old vault, and decides which of them can be imported. */
import { createHash, createHmac } from 'node:crypto';
import { msOfTime, type OldMount, type OldNamespace } from '../../converter.ts';
import type { OldLogin } from './renewal-subject.ts';

/** More ancestors than a token can have here. */
const DEPTH_MAX = 33;

export interface TokenEntry {
  readonly id: string;
  readonly accessor: string;
  readonly parent: string;
  readonly policies: readonly string[] | null;
  readonly inline_policy?: string;
  readonly path: string;
  readonly meta: Readonly<Record<string, string>> | null;
  readonly display_name: string;
  readonly num_uses: number;
  /** In seconds. */
  readonly creation_time: number;
  readonly ttl: number;
  readonly explicit_max_ttl: number;
  readonly role: string;
  readonly period: number;
  readonly entity_id: string;
  readonly no_identity_policies?: boolean;
  readonly bound_cidrs: readonly string[] | null;
  readonly cubbyhole_id?: string;
}

/** The lease of a token, which has the time at which it ends. */
interface TokenLease {
  readonly expire_time: string;
  readonly last_renewal_time: string;
  readonly auth: OldLogin & {
    readonly renewable: boolean;
  };
}

export interface OldToken {
  readonly namespace: OldNamespace;
  readonly entry: TokenEntry;
  readonly lease: TokenLease | undefined;
  /** 0: never. */
  readonly endsAtMs: number;
  /** The mount of the token store, or of the auth method that has issued the token. */
  readonly method: OldMount | undefined;
}

export type Fate =
  /** The parent is absent if there is none, or if it is a root token. The token must then end by `untilMs`, if that is set. */
  | {
      readonly kind: 'comes';
      readonly depth: number;
      readonly parent?: string;
      readonly untilMs: number;
    }
  | { readonly kind: 'ended' }
  | { readonly kind: 'root' }
  | { readonly kind: 'left'; readonly why: string; readonly isExpected?: true };

/** Finds a token by its text, in this namespace or one above it. */
export function findToken(from: OldNamespace, id: string): OldToken | undefined {
  for (let at: OldNamespace | undefined = from; at !== undefined; at = at.parent) {
    const name = storedName(at, id);
    const entry = at.storage.json<TokenEntry>(`sys/token/id/${name}`);
    if (entry !== undefined) return tokenOf(at, name, entry);
  }
  return undefined;
}

/** @param name the last segment of the entry's path. */
export function tokenOf(namespace: OldNamespace, name: string, entry: TokenEntry): OldToken {
  const suffix = namespace.parent === undefined ? '' : `.${namespace.id}`;
  const lease = namespace.storage.json<TokenLease>(`sys/expire/id/${entry.path}/${name}${suffix}`);
  const method = namespace.mounts.find(({ at }) => entry.path.startsWith(`${at}/`));
  return { namespace, entry, lease, endsAtMs: msOfTime(lease?.expire_time), method };
}

export function fateOf(token: OldToken, nowMs: number, below = 0): Fate {
  const { namespace, entry, endsAtMs, method } = token;
  const policies = entry.policies ?? [];
  // Only a root token is valid without a lease that ends in the future. Negative uses mean that its revocation has begun.
  const isEndless = entry.ttl === 0 && policies.includes('root');
  if ((!isEndless && endsAtMs <= nowMs) || entry.num_uses < 0) return { kind: 'ended' };
  const parent = entry.parent === '' ? undefined : findToken(namespace, entry.parent);
  if (below === DEPTH_MAX) return left('it has too many ancestors');
  const above = parent && fateOf(parent, nowMs, below + 1);
  if (entry.parent !== '' && (above === undefined || above.kind === 'ended'))
    return { kind: 'ended' };
  if (policies.includes('root')) return { kind: 'root' };
  if (policies.includes('response-wrapping'))
    return {
      ...left('it wraps a response, which only the old vault can unwrap'),
      isExpected: true,
    };
  if (entry.inline_policy) return left('it has an inline policy');
  if (entry.no_identity_policies === true && entry.entity_id !== '')
    return left('it would get the policies of its entity');
  if (method === undefined || ![method.at, 'auth/token'].every((at) => namespace.arrived.has(at)))
    return left('its auth method was not imported');
  if (above?.kind === 'left') return left('its parent was not imported');
  if (above?.kind === 'comes')
    return { kind: 'comes', depth: above.depth + 1, parent: entry.parent, untilMs: 0 };
  return { kind: 'comes', depth: 0, untilMs: parent?.endsAtMs ?? 0 };
}

function left(why: string) {
  return { kind: 'left', why } as const;
}

const salts = new WeakMap<OldNamespace, string>();

function storedName(namespace: OldNamespace, id: string): string {
  const salt = salts.get(namespace) ?? namespace.storage.bytes('sys/token/salt')?.toString() ?? '';
  salts.set(namespace, salt);
  // The old vault stores tokens whose text a person has chosen under SHA-1.
  if (namespace.parent === undefined && !id.includes('.'))
    return createHash('sha1').update(`${salt}${id}`).digest('hex');
  return `h${createHmac('sha256', salt).update(id).digest('hex')}`;
}
