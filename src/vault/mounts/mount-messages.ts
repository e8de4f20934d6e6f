import { revision, textList, warnings } from '../plugin/messages/common-fields.ts';
import { defaultHttpName } from '../plugin/messages/http-names.ts';
import { message } from '../plugin/messages/message.ts';
import type { MessageSpec } from '../plugin/operations/operation.ts';
import { steeringFields } from '../plugin/settings/setting-fields.ts';
import { TOKEN_LIFE_MAX_MS } from '../records/token-record.ts';

const path = {
  type: 'string',
  max: 512,
  about: 'The path, such as "secret", without a final "/"',
} as const;
const type = { type: 'string', max: 64, about: 'Its type, such as "kv"' } as const;
const description = { type: 'string', max: 512, about: 'A description' } as const;
const options = { type: 'map', max: 32, about: 'Options of that type' } as const;

const ttl = { type: 'uint64', max: TOKEN_LIFE_MAX_MS } as const;
const defaultTtlMs = {
  ...ttl,
  about: "Default TTL of its tokens and leases; 0: the vault's default",
} as const;
const maxTtlMs = {
  ...ttl,
  about: "Their maximum TTL, including renewals; 0: the vault's maximum",
} as const;
const listingVisibility = {
  type: 'string',
  max: 16,
  about: '"unauth": listed for callers without a token; "hidden" or "": not listed',
} as const;
const tokenType = {
  type: 'string',
  max: 32,
  about: 'For an auth method: "default-service", "default-batch", "service" or "batch"',
} as const;

const LOCKOUT_MS_MAX = 366 * 86_400_000;
const lockout = {
  lockoutFailures: {
    type: 'uint32',
    max: 1_000,
    about: 'For an auth method: wrong passwords until a user is locked out; 0: 5',
  },
  lockoutMs: { type: 'uint64', max: LOCKOUT_MS_MAX, about: 'How long it is locked; 0: 15 min' },
  lockoutForgottenMs: {
    type: 'uint64',
    max: LOCKOUT_MS_MAX,
    about: 'Time after which wrong passwords no longer count; 0: 15 minutes',
  },
  lockoutOff: { type: 'bool', about: 'Disable user lockout' },
} as const;

/** The tuning settings that are lists. Those of headers are only stored, for tools that read them back. */
export const listNames = [
  'auditNonHmacRequestKeys',
  'auditNonHmacResponseKeys',
  'passthroughRequestHeaders',
  'allowedResponseHeaders',
  'allowedManagedKeys',
] as const;
const allowedManagedKeys = {
  listedIn: 'hsmKeys',
  type: { message: textList },
  optional: true,
  about: 'Names of the managed keys that the engine may use',
} as const;
const list = {
  type: { message: textList },
  optional: true,
  about: 'No effect; stored for tools that read it back',
} as const;

const lockoutRules = (name: string) => ({
  names: [`user_lockout_${name}`],
  sentAt: `user_lockout_config.lockout_${name}`,
});

const tuning = {
  defaultTtlMs: { ...defaultTtlMs, optional: true, inRules: { names: ['default_lease_ttl'] } },
  maxTtlMs: { ...maxTtlMs, optional: true, inRules: { names: ['max_lease_ttl'] } },
  listingVisibility: { ...listingVisibility, optional: true },
  tokenType: { ...tokenType, optional: true },
  lockoutFailures: {
    ...lockout.lockoutFailures,
    optional: true,
    inRules: lockoutRules('threshold'),
  },
  lockoutMs: { ...lockout.lockoutMs, optional: true, inRules: lockoutRules('duration') },
  lockoutForgottenMs: {
    ...lockout.lockoutForgottenMs,
    optional: true,
    inRules: lockoutRules('counter_reset_duration'),
  },
  lockoutOff: { ...lockout.lockoutOff, optional: true, inRules: lockoutRules('disable') },
  auditNonHmacRequestKeys: { ...list, about: 'Request fields that the audit log shows unhashed' },
  auditNonHmacResponseKeys: { ...list, about: 'Response fields that the audit log shows unhashed' },
  passthroughRequestHeaders: list,
  allowedResponseHeaders: list,
  allowedManagedKeys,
} as const;

const sealWrap = {
  type: 'bool',
  about: 'Its values can only be decrypted with an HSM of the seal; never changes',
} as const;

const pluginVersion = {
  type: 'string',
  max: 128,
  about: 'The version of an external plug-in',
} as const;

/** The types that a name in a policy stands for, because Vault's clients have several names for some engines. */
const SAME_TYPES = new Map<unknown, readonly string[]>([
  ['kv', ['kv1', 'kv', 'generic']],
  ['kv1', ['kv1', 'generic']],
  ['kv-v1', ['kv1', 'generic']],
  ['generic', ['kv1', 'generic']],
  ['kv-v2', ['kv']],
  ['ldap', ['ldap', 'openldap']],
]);

/** Vault's clients send the settings of a new mount inside `config`. */
function inConfig<Fields extends MessageSpec>(fields: Fields): Fields {
  const nested = Object.entries(fields).map(([name, field]) => {
    const { names = [], sentAt = names[0] ?? defaultHttpName(name) } = field.inRules ?? {};
    return [name, { ...field, inRules: { names, sentAt: `config.${sentAt}` } }];
  });
  return Object.fromEntries(nested) as Fields;
}

export const mountRequest = message('MountRequest', {
  path,
  type: {
    ...type,
    inRules: { values: (written: unknown) => SAME_TYPES.get(written) ?? [written] },
  },
  description,
  options,
  sealWrap,
  ...inConfig(tuning),
  pluginVersion,
  ...steeringFields,
});
export const tuneRequest = message('MountTuneRequest', {
  path,
  description: { ...description, optional: true },
  options,
  ...tuning,
  pluginVersion,
  ...steeringFields,
});
export const mountResponse = message('MountResponse', {
  revision,
  id: { type: 'string', about: 'Never changes' },
  path,
  type,
  description,
  options,
  accessor: { type: 'string', about: 'The accessor: identifies it in aliases, never changes' },
  sealWrap,
  typeAlias: {
    type: 'string',
    about: "Vault's older name of the type, if it was created with that",
  },
  inertFlags: {
    type: { list: 'string' },
    about: 'Flags that it had before an import, and that have no effect here',
  },
  pluginName: { type: 'string', about: 'The external plug-in that serves it, if any' },
  pluginVersion,
  pluginSha256: { type: 'string', about: 'Its registered checksum; only in reads and lists' },
  defaultTtlMs,
  maxTtlMs,
  listingVisibility,
  tokenType,
  ...lockout,
  auditNonHmacRequestKeys: { type: { list: 'string' }, about: 'The stored value' },
  auditNonHmacResponseKeys: { type: { list: 'string' }, about: 'The stored value' },
  passthroughRequestHeaders: { type: { list: 'string' }, about: 'The stored value' },
  allowedResponseHeaders: { type: { list: 'string' }, about: 'The stored value' },
  allowedManagedKeys: { type: { list: 'string' }, about: allowedManagedKeys.about },
  defaultInForceMs: { type: 'uint64', about: 'The default in effect; only for a single mount' },
  maxInForceMs: { type: 'uint64', about: 'The maximum in effect; only for a single mount' },
  supportsLockout: {
    type: 'bool',
    optional: true,
    about: 'Whether its logins can lock a user out; only after tuning an auth method',
  },
  warnings,
});
export const placeRequest = message('MountPlaceRequest', { path });
export const remountRequest = message('RemountRequest', {
  from: { type: 'string', max: 512, about: 'Such as "secret", or "auth/approle"' },
  to: { type: 'string', max: 512, about: 'The new path, of the same kind' },
});
export const remountResponse = message('RemountResponse', {
  revision,
  id: { type: 'string', about: "The id of the mount, which doesn't change" },
  from: { type: 'string', about: 'The previous path; empty if it was never moved' },
  to: { type: 'string', about: 'The current path' },
});
export const movedRequest = message('MountMovedRequest', {
  id: { type: 'string', max: 64, about: 'The id of the mount' },
});
export const listRequest = message('MountListRequest', {});
export const listResponse = message('MountListResponse', {
  revision,
  mounts: { type: { list: { message: mountResponse } }, about: 'Sorted by path' },
});
export const changeResponse = message('NamespaceChangeResponse', {
  revision,
  warnings: { type: { list: 'string' }, about: 'Warnings, for example about leftovers' },
});
