import { pathless, principalOf } from '../../../../../formats/principals/index.ts';
import { hex, type Payload, sha256 } from '../../../../../lib/index.ts';
import { IMPORTED_LOGIN } from '../../../../../vault/index.ts';
import type { OldMount } from '../../converter.ts';
import { isEmpty } from '../stored-setting.ts';

type Facts = Readonly<Partial<Record<string, string>>>;

/** The details of a login, which the old vault stores in the lease of its token. */
export interface OldLogin {
  readonly lease?: number;
  readonly max_ttl?: number;
  readonly period?: number;
  readonly explicit_max_ttl?: number;
  readonly display_name?: string;
  readonly internal_data?: Facts | null;
  readonly metadata?: Facts | null;
  readonly alias?: { readonly name: string; readonly metadata?: Facts | null } | null;
  readonly group_aliases?: readonly { readonly name: string }[] | null;
}

/**
 * Returns the `subject` with which an auth method repeats the checks of a login, or undefined if the snapshot lacks it.
 * Nothing is inferred from a role's bounds, because they may have been narrowed since the login.
 */
export function renewalSubject(
  { at, type, storage }: OldMount,
  login: OldLogin,
  path: string,
): string | undefined {
  const internal = login.internal_data ?? {};
  const meta = login.metadata ?? {};
  const roleOf = (name = '') => storage.json<Payload>(`role/${name.toLowerCase()}`);
  const cloud = (name: string | undefined, callerOf: (role: Payload) => object | undefined) => {
    const role = roleOf(name);
    const caller = role && callerOf(role);
    return caller && JSON.stringify({ role: name?.toLowerCase(), caller });
  };
  switch (type) {
    case 'token':
    case 'userpass':
    case 'approle':
      return '';
    case 'cert':
      if (internal['certificate'])
        return hex(sha256(Buffer.from(internal['certificate'], 'base64')));
      return meta['serial_number'] && IMPORTED_LOGIN;
    case 'jwt':
    case 'oidc':
    case 'kubernetes':
      return IMPORTED_LOGIN;
    case 'ldap':
      // The user's DN is unknown, so a periodic token could outlive its owner under a name that was given to another.
      return login.period ? undefined : IMPORTED_LOGIN;
    case 'github':
      return internal['token'];
    case 'aws':
      return cloud(internal['role_name'], (role) => awsCaller({ ...meta, ...internal }, role));
    case 'gcp':
      return cloud(meta['role'], (role) => googleCaller(meta, role));
    case 'azure':
      return cloud(internal['role'], (role) => azureCaller(login, role));
    default:
      return JSON.stringify({ path: path.slice(at.length + 1), login: pluginLogin(login) });
  }
}

/** The login as an external plug-in has returned it. */
function pluginLogin(login: OldLogin) {
  return {
    lifetime: { ttl: login.lease, maxTtl: login.max_ttl, isRenewable: true },
    internalJson: JSON.stringify(login.internal_data ?? {}),
    displayName: login.display_name,
    metadata: login.metadata ?? {},
    groups: [],
    period: login.period,
    explicitMaxTtl: login.explicit_max_ttl,
    alias: login.alias
      ? { name: login.alias.name, metadata: login.alias.metadata ?? {} }
      : undefined,
  };
}

function awsCaller(facts: Facts, role: Payload) {
  const { canonical_arn: canonicalArn = '', client_user_id: uniqueId, client_arn: arn } = facts;
  const principal = principalOf(canonicalArn);
  if (principal === undefined || pathless(principal) !== canonicalArn || !uniqueId)
    return undefined;
  // The canonical ARN lacks a user's path, so it could match a pattern that the real ARN doesn't.
  const isBoundById = [role['bound_iam_principal_id_list']].flat().includes(uniqueId);
  if (principal.kind === 'user' && !arn && !isBoundById) return undefined;
  return { ...principal, canonicalArn, uniqueId, arn: arn || pathless({ ...principal, name: '' }) };
}

function googleCaller(meta: Facts, role: Payload) {
  const account = { email: meta['service_account_email'], uniqueId: meta['service_account_id'] };
  if (!account.email || !account.uniqueId) return undefined;
  if (role['role_type'] !== 'gce') return account;
  const instance = {
    id: meta['instance_id'],
    name: meta['instance_name'],
    projectId: meta['project_id'],
    projectNumber: meta['project_number'],
    zone: meta['zone'],
    createdAt: meta['instance_creation_timestamp'],
  };
  return Object.values(instance).every(Boolean) ? { ...account, instance } : undefined;
}

/**
 * The resource in the old metadata is only what the client has claimed. Without it, a renewal would fail a bound, or remove
 * it from the alias, where policies may use it.
 */
function azureCaller({ alias, metadata, group_aliases: groups }: OldLogin, role: Payload) {
  const bounds = ['subscription_ids', 'resource_groups', 'locations', 'scale_sets'];
  if (!alias || !bounds.every((name) => isEmpty(role[`bound_${name}`]))) return undefined;
  if (metadata?.['subscription_id'] || metadata?.['resource_id']) return undefined;
  if (!groups && !isEmpty(role['bound_group_ids'])) return undefined;
  return {
    objectId: alias.name,
    applicationId: metadata?.['app_id'] ?? '',
    groups: groups?.map(({ name }) => name),
  };
}
