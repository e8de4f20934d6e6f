import { createHash } from 'node:crypto';
import {
  type Converter,
  eachEntry,
  type Item,
  lesser,
  msOfNs,
  msOfTime,
  type OldMount,
} from '../../converter.ts';
import { TOKEN_TYPES } from './mounts.ts';
import { type Fate, fateOf, type OldToken, type TokenEntry, tokenOf } from './old-tokens.ts';
import { renewalSubject } from './renewal-subject.ts';

const what = 'tokens';

interface OldRole {
  readonly allowed_policies: readonly string[] | null;
  readonly disallowed_policies: readonly string[] | null;
  readonly allowed_policies_glob?: readonly string[] | null;
  readonly disallowed_policies_glob?: readonly string[] | null;
  readonly allowed_entity_aliases?: readonly string[] | null;
  readonly orphan: boolean;
  readonly renewable: boolean;
  readonly path_suffix: string;
  readonly period?: number;
  readonly explicit_max_ttl?: number;
  readonly bound_cidrs?: readonly string[] | null;
  readonly token_period?: number;
  readonly token_explicit_max_ttl?: number;
  readonly token_bound_cidrs?: readonly string[] | null;
  readonly token_no_default_policy?: boolean;
  readonly token_num_uses?: number;
  readonly token_type?: number | string;
  readonly token_strictly_bind_ip?: boolean;
}

/** Token roles, and the tokens that are still valid. A token is named by its accessor. */
export const tokenConverter: Converter = {
  knows: ['id/', 'accessor/', 'parent/', 'roles/', 'salt', 'tokenreaper/'],
  *convert({ storage, namespace }) {
    yield* eachEntry(storage, 'roles/', 'roles', (entry) => roleItem(entry.name, entry.json()));
    const nowMs = Date.now();
    const unrenewable = new Map<string, number>();
    yield* eachEntry(storage, 'id/', what, (entry) => {
      const token = tokenOf(namespace, entry.name, entry.json());
      const fate = fateOf(token, nowMs);
      const { method, lease } = token;
      if (fate.kind !== 'comes' || method === undefined || lease?.auth.renewable !== true)
        return tokenItem(token, fate);
      const subject = renewalSubject(method, lease.auth, token.entry.path);
      if (subject === undefined) unrenewable.set(method.at, (unrenewable.get(method.at) ?? 0) + 1);
      return tokenItem(token, fate, subject);
    });
    for (const [at, count] of unrenewable) {
      const why = `${count} of the tokens of ${at} cannot be renewed, because the snapshot lacks what a renewal checks. They expire with their leases, and their clients must then log in again`;
      yield { kind: 'left', what: '', path: 'renew', why, isExpected: true };
    }
    const why =
      'batch tokens are not stored, so they are not imported. Their clients must log in again';
    if (namespace.parent === undefined)
      yield { kind: 'left', what: '', path: 'batch', why, isExpected: true };
  },
};

/** The private data of the imported tokens. */
export const cubbyholeConverter: Converter = {
  knows: [''],
  *convert({ storage, namespace }: OldMount) {
    const nowMs = Date.now();
    if (storage.entries().next().done === true) return;
    for (const stored of namespace.storage.entries('sys/token/id/')) {
      const entry = stored.json<TokenEntry>();
      const own = storage.within(`${entry.cubbyhole_id || saltedFolder(storage, stored.name)}/`);
      if (own.entries().next().done === true) continue;
      if (fateOf(tokenOf(namespace, stored.name, entry), nowMs).kind !== 'comes') continue;
      yield* eachEntry(own, '', 'secrets', (secret) => ({
        kind: 'record',
        what: 'secrets',
        importer: 'cubbyhole.secret',
        name: `${entry.accessor}/${secret.name}`,
        value: { data: secret.bytes().toString().trimEnd() },
      }));
    }
  },
};

/** The cubbyhole of a token whose text a person has chosen: the token's stored name, hashed with the mount's id. */
function saltedFolder({ base }: OldMount['storage'], name: string): string {
  return createHash('sha1')
    .update(`${base.split('/').at(-2)}${name}`)
    .digest('hex');
}

/** @param subject absent if the token cannot be renewed. */
function tokenItem(
  { entry, lease, endsAtMs, method }: OldToken,
  fate: Fate,
  subject?: string,
): Item | undefined {
  const path = `accessors/${entry.accessor}`;
  if (fate.kind === 'ended') return undefined;
  if (fate.kind === 'root')
    return { kind: 'left', what, path, why: 'root tokens are never imported', isExpected: true };
  if (fate.kind === 'left') return { ...fate, what, path };
  const createdAtMs = entry.creation_time * 1000;
  const isLogin = method?.type !== 'token';
  const limitMs = fate.untilMs && fate.untilMs - createdAtMs;
  const explicitMs = msOfNs(entry.explicit_max_ttl || lease?.auth.explicit_max_ttl);
  const record = {
    depth: fate.depth,
    policies: (entry.policies ?? []).toSorted(),
    path: isLogin ? `${method?.at}/login` : entry.path,
    meta: entry.meta ?? {},
    displayName: entry.display_name,
    usesLeft: entry.num_uses,
    createdAtMs,
    expiresAtMs: lesser(endsAtMs, fate.untilMs),
    creationTtlMs: msOfNs(entry.ttl),
    explicitMaxTtlMs: lesser(explicitMs, limitMs),
    periodMs: msOfNs(entry.period || lease?.auth.period),
    maxTtlMs: msOfNs(lease?.auth.max_ttl),
    renewable: subject !== undefined,
    subject: subject || undefined,
    lastRenewedAtMs: msOfTime(lease?.last_renewal_time),
    loginName: isLogin ? /\/login\/([^/]+)$/.exec(entry.path)?.[1] : undefined,
    boundCidrs: entry.bound_cidrs?.length ? entry.bound_cidrs : undefined,
    role: entry.role || undefined,
    entityId: entry.entity_id || undefined,
  };
  const value = {
    token: entry.id,
    parent: fate.parent,
    method: isLogin ? method?.at : undefined,
    record,
  };
  return { kind: 'record', what, importer: 'token.token', name: entry.accessor, value };
}

function roleItem(name: string, role: OldRole): Item {
  const { token_type: type = 0 } = role;
  const seconds = (ns: number | undefined) => Math.round(msOfNs(ns) / 1000);
  const body = {
    allowed_policies: role.allowed_policies ?? [],
    disallowed_policies: role.disallowed_policies ?? [],
    allowed_policies_glob: role.allowed_policies_glob ?? [],
    disallowed_policies_glob: role.disallowed_policies_glob ?? [],
    allowed_entity_aliases: role.allowed_entity_aliases ?? [],
    orphan: role.orphan,
    renewable: role.renewable,
    path_suffix: role.path_suffix,
    token_period: seconds(role.token_period || role.period),
    token_explicit_max_ttl: seconds(role.token_explicit_max_ttl || role.explicit_max_ttl),
    token_bound_cidrs:
      (role.token_bound_cidrs?.length ? role.token_bound_cidrs : role.bound_cidrs) ?? [],
    token_no_default_policy: role.token_no_default_policy === true,
    token_num_uses: role.token_num_uses ?? 0,
    token_type: (typeof type === 'number' ? TOKEN_TYPES[type] : type) || 'default-service',
    ...(role.token_strictly_bind_ip === true && { token_strictly_bind_ip: true }),
  };
  return { kind: 'write', what: 'roles', path: `roles/${name}`, body, grantsAccess: true };
}
