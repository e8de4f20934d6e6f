import { hasCode, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import type { HandlerResponseOf, http, RequestOf } from '../../../lib/wire/index.ts';
import { TOKEN_LIFE_MAX_MS } from '../../../vault/index.ts';
import type { Fields } from '../fields/fields.ts';
import { type FixedSettings, refuseOthers } from '../fields/fixed-settings.ts';
import type { JsonObject } from '../fields/json.ts';
import { textOf } from '../fields/text-of.ts';
import { seconds } from '../fields/vault-time.ts';
import { onlyWarnings } from '../fields/warnings.ts';
import { type Reply, type Route, type RouteCall, route } from '../route.ts';
import { vaultTypeOf } from './mount-type.ts';

/** The list settings of a mount: Vault's field names, and ours. */
const LISTS = {
  audit_non_hmac_request_keys: 'auditNonHmacRequestKeys',
  audit_non_hmac_response_keys: 'auditNonHmacResponseKeys',
  passthrough_request_headers: 'passthroughRequestHeaders',
  allowed_response_headers: 'allowedResponseHeaders',
  allowed_managed_keys: 'allowedManagedKeys',
} as const;

/**
 * Settings with only one possible value. Others are refused, because the client would believe that they have
 * an effect.
 */
const FIXED: FixedSettings = {
  local: { is: false, why: 'all data is replicated to all nodes, including read replicas' },
  external_entropy_access: {
    is: false,
    why: 'keys are generated with entropy from the system and the seal',
  },
  // `force_no_cache` accepts both values, because no response ever comes from an outdated cache.
  force_no_cache: { is: false, or: [true], why: 'responses never come from a stale cache' },
  delegated_auth_accessors: { is: [], why: 'no engine delegates logins' },
  identity_token_key: {
    is: '',
    or: ['default'],
    why: 'no engine authenticates to other services with an identity token',
  },
};

export type Mount = HandlerResponseOf<'namespace.getMount'>;
type MountJson = Omit<http.Mount, 'config'> & JsonObject;
type ListField = (typeof LISTS)[keyof typeof LISTS];

/** Engines and auth methods have the same routes, but different operations. */
interface MountKind {
  readonly base: 'sys/mounts' | 'sys/auth';
  readonly list: 'namespace.listMounts' | 'namespace.listAuth';
  readonly get: 'namespace.getMount' | 'namespace.getAuth';
  readonly tuning: 'namespace.getMountTuning' | 'namespace.getAuthTuning';
  readonly enable: 'namespace.mount' | 'namespace.enableAuth';
  readonly tune: 'namespace.tuneMount' | 'namespace.tuneAuth';
  readonly disable: 'namespace.unmount' | 'namespace.disableAuth';
  /** Built-in mounts, which nobody has enabled. */
  readonly own: Readonly<Record<string, MountJson>>;
}

const engines: MountKind = {
  base: 'sys/mounts',
  list: 'namespace.listMounts',
  get: 'namespace.getMount',
  tuning: 'namespace.getMountTuning',
  enable: 'namespace.mount',
  tune: 'namespace.tuneMount',
  disable: 'namespace.unmount',
  own: {
    'cubbyhole/': ownMount('cubbyhole', 'per-token private secret storage', { local: true }),
    'identity/': ownMount('identity', 'identity store'),
    'sys/': ownMount('system', 'system endpoints used for control, policy and debugging'),
  },
};
const methods: MountKind = {
  base: 'sys/auth',
  list: 'namespace.listAuth',
  get: 'namespace.getAuth',
  tuning: 'namespace.getAuthTuning',
  enable: 'namespace.enableAuth',
  tune: 'namespace.tuneAuth',
  disable: 'namespace.disableAuth',
  own: { 'token/': ownMount('token', 'token based credentials') },
};

export const mountRoutes: readonly Route[] = [
  ...routesOf(engines),
  ...routesOf(methods),
  route('write', 'sys/remount', async (c) => {
    const [from, to] = [c.fields.text('from') ?? '', c.fields.text('to') ?? ''];
    const { id } = await c.invoke('namespace.remount', { from, to }).catch((error: unknown) => {
      if (!hasCode(error, 'mount.not-found')) throw error;
      throw invalidRequest(`no matching mount at "${from.replace(/\/$/, '')}/"`);
    });
    return { data: { migration_id: uuidOf(String(id)) }, isDoubled: true };
  }),
  route('read', 'sys/remount/status/{id}', async (c) => {
    const id = c.path['id'] ?? '';
    const { from, to } = await c.invoke('namespace.remounted', { id: id.replaceAll('-', '') });
    const info = {
      source_mount: `${String(from)}/`,
      target_mount: `${String(to)}/`,
      status: 'success',
    };
    return { data: { migration_id: id, migration_info: info } };
  }),
];

function routesOf(kind: MountKind): readonly Route[] {
  const { base, own } = kind;
  return [
    route('read', base, async (c) => {
      const { mounts } = await c.invoke(kind.list);
      const entries = (mounts ?? []).map((mount): [string, JsonObject] => {
        const name = `${mount.path}/`;
        return [name, asDeclared(mount)];
      });
      return { data: { ...own, ...Object.fromEntries(entries) }, isDoubled: true };
    }),
    route('read', `${base}/{path}`, (c) => read(c, kind, kind.get, asDeclared)),
    route('read', `${base}/{path}/tune`, (c) => read(c, kind, kind.tuning, tuningOf)),
    route('write', `${base}/{path}`, (c) => enable(c, kind)),
    route('write', `${base}/{path}/tune`, (c) => tune(c, kind)),
    route('delete', `${base}/{path}`, async (c) => {
      const path = c.path['path'] ?? '';
      if (`${path}/` in own) throw invalidRequest(`cannot unmount "${path}/"`);
      try {
        await c.invoke(kind.disable, { path, cas: c.fields.count('cas') });
      } catch (error) {
        // Disabling a missing mount succeeds, because cleanup scripts rely on that.
        if (!hasCode(error, 'mount.not-found')) throw error;
      }
      return undefined;
    }),
  ];
}

async function enable(c: RouteCall, kind: MountKind): Promise<Reply | undefined> {
  const { path } = c.path;
  refuseOthers(FIXED, c.fields);
  const type = requestedType(c.fields);
  if (type === '') throw invalidRequest('backend type must be specified as a string');
  const wanted = newMount(c.fields, type);
  const alias = type === 'generic' && { type };
  const made = await c
    .invoke(kind.enable, { path, ...wanted, ...alias, cas: c.fields.count('cas') })
    .catch((error: unknown) => {
      if (!hasCode(error, 'mount.unknown-type')) throw error;
      const known = error.message.replace(/^.*known are: /, '');
      const text = `plugin not found in the catalog: ${type}; there are ${known}`;
      throw new StrongroomError('mount.unknown-type', text);
    });
  return withTtlWarnings(
    c.fields.inside('config'),
    made.pluginName
      ? undefined
      : onlyWarnings(kind.enable, [...(made.warnings ?? []), ...ignoredOptions(wanted)]),
  );
}

/** Older clients name an external plug-in in a field of its own, with the type "plugin". */
function requestedType(fields: Fields): string {
  const type = fields.text('type') ?? '';
  if (type !== 'plugin') return type;
  return fields.text('plugin_name') || fields.inside('config').text('plugin_name') || type;
}

function ignoredOptions({ type, options }: ReturnType<typeof newMount>): readonly string[] {
  const isUsed = type === 'kv' || type === 'kv1' || Object.keys(options ?? {}).length === 0;
  return isUsed ? [] : [`The options have no effect: ${type} has none`];
}

async function tune(c: RouteCall, kind: MountKind): Promise<Reply | undefined> {
  const { path = '' } = c.path;
  refuseOthers(await fixedFor(c, kind, path), c.fields);
  await tuneAbove(c, kind, path).catch((error: unknown) => {
    if (!hasCode(error, 'mount.not-found')) throw error;
    const text = `tune of path "${path}/" failed: no mount entry found`;
    throw invalidRequest(text);
  });
  if (ownAt(kind, `${path}/`) === undefined) return withTtlWarnings(c.fields);
  const headerWarnings = ['audit_non_hmac_request_keys', 'audit_non_hmac_response_keys']
    .filter((name) => c.fields.changedList(name)?.some(Boolean))
    .map((name) => `${name} has no effect on a built-in mount: its values are always hashed`);
  return withTtlWarnings(c.fields, headerWarnings.length === 0 ? undefined : { headerWarnings });
}

/** Clients write back what they have read, so the flags that an imported mount only shows are accepted too. */
async function fixedFor(c: RouteCall, kind: MountKind, path: string): Promise<FixedSettings> {
  const hasFlag = ['local', 'external_entropy_access'].some((name) => c.fields.flag(name));
  if (!hasFlag && c.fields.value('seal_wrap') === undefined) return FIXED;
  const { sealWrap = false, inertFlags = [] } = await c.invoke(kind.get, { path });
  const why = 'it can only be set when the mount is created';
  const all = Object.entries({ ...FIXED, seal_wrap: { is: sealWrap, why } });
  return Object.fromEntries(all.filter(([name]) => !inertFlags.includes(name)));
}

/** As in Vault, the path may continue below the mount: Terraform names `auth/gcp/config` to change a description. */
async function tuneAbove(c: RouteCall, kind: MountKind, path: string): Promise<void> {
  try {
    await c.invoke(kind.tune, { path, ...settings(c.fields), cas: c.fields.count('cas') });
  } catch (error) {
    const above = path.slice(0, Math.max(0, path.lastIndexOf('/')));
    const isLast = above === '' || above === 'auth';
    if (isLast || !hasCode(error, 'mount.not-found')) throw error;
    await tuneAbove(c, kind, above);
  }
}

async function read(
  c: RouteCall,
  kind: MountKind,
  operation: MountKind['get'] | MountKind['tuning'],
  shaped: (mount: Mount) => JsonObject,
): Promise<Reply> {
  const path = c.path['path'] ?? '';
  const own = ownAt(kind, `${path}/`);
  try {
    const mount = await c.invoke(operation, { path });
    if (own === undefined) return { data: shaped(mount), isDoubled: true };
    const { accessor, uuid, local } = own;
    const data = shaped({ ...mount, id: uuid, accessor });
    return { data: 'local' in data ? { ...data, local } : data, isDoubled: true };
  } catch (error) {
    if (own !== undefined || !hasCode(error, 'mount.not-found')) throw error;
    const what = kind.base === 'sys/auth' ? 'auth engine' : 'secret engine mount';
    throw invalidRequest(`No ${what} at ${path}/`);
  }
}

/** `sys/mounts/auth/token` returns the same as `sys/auth/token`, as for auth methods that people have mounted. */
function ownAt({ base, own }: MountKind, path: string): MountJson | undefined {
  const isMethod = base === 'sys/mounts' && path.startsWith('auth/');
  return isMethod ? methods.own[path.slice('auth/'.length)] : own[path];
}

/** A mount in the form of `sys/mounts`, where unset values are 0. */
export function mountOf(mount: Mount): MountJson {
  const { type = '' } = mount;
  const all = optionsOf(mount);
  // The id of a built-in mount is its type.
  const isOwn = mount.id === type;
  const lockout = lockoutJson(mount);
  return {
    type: mount.pluginName || vaultTypeOf(type),
    description: textOf(mount.description),
    accessor: textOf(mount.accessor),
    uuid: uuidOf(textOf(mount.id)),
    local: type === 'cubbyhole',
    seal_wrap: mount.sealWrap === true,
    external_entropy_access: false,
    options: isOwn && Object.keys(all).length === 0 ? null : all,
    config: {
      default_lease_ttl: seconds(mount.defaultTtlMs ?? 0),
      max_lease_ttl: seconds(mount.maxTtlMs ?? 0),
      force_no_cache: mount.inertFlags?.includes('force_no_cache') === true,
      ...explicitSettings(mount),
      ...(lockout === undefined ? {} : { user_lockout_config: lockout }),
    },
    plugin_version: textOf(mount.pluginVersion),
    running_plugin_version: textOf(mount.pluginVersion),
    running_sha256: textOf(mount.pluginSha256),
    deprecation_status: 'supported',
  };
}

/** A mount with the type and flags that it was created with, because Terraform replaces it if one of them differs. */
function asDeclared(mount: Mount): JsonObject {
  const { typeAlias, inertFlags = [] } = mount;
  const shown = mountOf(mount);
  const flags = inertFlags.filter((name) => name in shown).map((name) => [name, true]);
  return {
    ...shown,
    ...Object.fromEntries(flags),
    ...(inertFlags.length > 0 && { inert_flags: inertFlags }),
    type: typeAlias || shown.type,
  };
}

/** A mount in the form of `tune`: with the values in force, wherever they were set. */
function tuningOf(mount: Mount): JsonObject {
  const { defaultInForceMs, maxInForceMs } = mount;
  const options = optionsOf(mount);
  return {
    description: textOf(mount.description),
    default_lease_ttl: seconds(defaultInForceMs),
    max_lease_ttl: seconds(maxInForceMs),
    force_no_cache: mount.inertFlags?.includes('force_no_cache') === true,
    ...explicitSettings(mount),
    ...lockoutJson(mount),
    ...(mount.pluginVersion ? { plugin_version: mount.pluginVersion } : {}),
    ...(Object.keys(options).length === 0 ? {} : { options }),
  };
}

/** Vault's clients call both KV engines "kv", and recognise the versioned one by an option. */
function optionsOf({ type, options }: Mount): Readonly<Record<string, string>> {
  return { ...options, ...(type === 'kv' ? { version: '2' } : {}) };
}

function explicitSettings(mount: Mount): JsonObject {
  const { accessor, listingVisibility, tokenType } = mount;
  const isAuth = /^(?:auth_|token_own$)/.test(textOf(accessor));
  const lists = Object.entries(LISTS).flatMap(([name, field]) => {
    const items = mount[field] ?? [];
    return items.length === 0 ? [] : [[name, items]];
  });
  return {
    ...(textOf(listingVisibility) === '' ? {} : { listing_visibility: textOf(listingVisibility) }),
    ...(isAuth ? { token_type: textOf(tokenType) || 'default-service' } : {}),
    ...Object.fromEntries(lists),
  };
}

/** Returns a mount's lockout settings under Vault's names, or undefined if none is set. */
function lockoutJson(mount: Mount): JsonObject | undefined {
  const { lockoutFailures, lockoutMs, lockoutForgottenMs, lockoutOff } = mount;
  if (![lockoutFailures, lockoutMs, lockoutForgottenMs, lockoutOff].some(Boolean)) return undefined;
  return {
    user_lockout_threshold: lockoutFailures ?? 0,
    user_lockout_duration: seconds(lockoutMs ?? 0),
    user_lockout_counter_reset_duration: seconds(lockoutForgottenMs ?? 0),
    user_lockout_disable: lockoutOff === true,
  };
}

function requestedLockout(fields: Fields) {
  const config = fields.inside('user_lockout_config', fields.map('user_lockout_config'));
  // Each setting is also accepted by the name with which it is shown, because tools write back what they have read.
  const first = <Value>(read: (from: Fields, name: string) => Value | undefined, name: string) =>
    [read(config, name), read(config, `user_${name}`), read(fields, `user_${name}`)].find(
      (value) => value !== undefined,
    );
  const shortReset = ttl(config, 'lockout_counter_reset');
  return {
    lockoutFailures: first((from, name) => from.count(name), 'lockout_threshold'),
    lockoutMs: first(ttl, 'lockout_duration'),
    // The reset time has two names, because Go clients use the longer one.
    lockoutForgottenMs: first(ttl, 'lockout_counter_reset_duration') ?? shortReset,
    lockoutOff: first((from, name) => from.flag(name), 'lockout_disable'),
  };
}

function newMount(fields: Fields, requestedType: string) {
  const first = requestedType === 'kv-v1' ? { version: '1' } : {};
  const options = { ...first, ...fields.map('options') };
  const config = fields.inside('config');
  refuseOthers(FIXED, config);
  const version = fields.text('plugin_version');
  // As in Vault, "kv" means the engine without versions unless the client requests version 2.
  const isFirst =
    requestedType === 'kv-v1' ||
    requestedType === 'generic' ||
    (requestedType === 'kv' && (options['version'] || '1') === '1');
  return {
    type: isFirst ? 'kv1' : requestedType === 'kv-v2' ? 'kv' : requestedType,
    description: fields.text('description') ?? '',
    options,
    sealWrap: fields.flag('seal_wrap') === true,
    ...settings(config),
    ...(version ? { pluginVersion: version } : {}),
  };
}

function settings(fields: Fields): RequestOf<'namespace.tuneMount'> {
  const lists = Object.entries(LISTS).flatMap(([name, field]) => {
    const items = fields.changedList(name);
    return items === undefined ? [] : [[field, { items }]];
  });
  const wanted: RequestOf<'namespace.tuneMount'> = {
    description: fields.text('description'),
    options: fields.map('options'),
    defaultTtlMs: leaseTtl(fields, 'default_lease_ttl'),
    maxTtlMs: leaseTtl(fields, 'max_lease_ttl'),
    listingVisibility: fields.text('listing_visibility'),
    tokenType: fields.text('token_type'),
    pluginVersion: fields.text('plugin_version'),
    ...requestedLockout(fields),
    ...(Object.fromEntries(lists) as Pick<RequestOf<'namespace.tuneMount'>, ListField>),
  };
  return Object.fromEntries(Object.entries(wanted).filter(([, value]) => value !== undefined));
}

/**
 * Reads a lifetime of a mount. "system" restores the vault's default. Go clients send an empty text for unset values.
 */
function sentTtl(fields: Fields, name: string): number | undefined {
  return fields.value(name) === 'system' ? 0 : fields.duration(name);
}

/** Scripts write huge TTLs to mean "no limit", so these are shortened instead of refused. */
function leaseTtl(fields: Fields, name: string): number | undefined {
  const ms = sentTtl(fields, name);
  return ms && Math.min(ms, TOKEN_LIFE_MAX_MS);
}

function withTtlWarnings(fields: Fields, reply?: Reply): Reply | undefined {
  const warnings = ['default_lease_ttl', 'max_lease_ttl']
    .filter((name) => leaseTtl(fields, name) !== sentTtl(fields, name))
    .map((name) => `${name} was shortened to the maximum of 100 years`);
  if (warnings.length === 0) return reply;
  return { ...reply, headerWarnings: [...(reply?.headerWarnings ?? []), ...warnings] };
}

function ttl(fields: Fields, name: string): number | undefined {
  const ms = sentTtl(fields, name);
  if (ms === undefined || ms <= TOKEN_LIFE_MAX_MS) return ms;
  // The operation's own refusal would have its name for the field.
  throw invalidRequest(`${name} is longer than ${seconds(TOKEN_LIFE_MAX_MS) / 3600}h`);
}

function ownMount(
  type: string,
  description: string,
  more: Partial<Pick<http.Mount, 'local'>> = {},
): MountJson {
  return { ...mountOf({ type, id: type, accessor: `${type}_own`, description }), ...more };
}

/** Formats an id as a UUID with dashes, as Vault's clients expect. Any other text stays as it is. */
function uuidOf(id: string): string {
  return id.replace(/^(\w{8})(\w{4})(\w{4})(\w{4})(\w{12})$/, '$1-$2-$3-$4-$5');
}
