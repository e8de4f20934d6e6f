import { type Converter, type Item, msOfNs, type OldMount } from '../../converter.ts';
import type { FoundMount, FoundNamespace, MountEntry } from '../../reader/old-vault.ts';
import { engineConverters, methodConverters } from '../all-converters.ts';
import { externalConverter } from '../external.ts';
import { databaseConverter, externalVersion } from './database.ts';
import { plainConverter, versionedConverter } from './kv.ts';

const BUILT_IN: readonly string[] = ['system', 'identity', 'cubbyhole', 'token', 'agent_registry'];
const KV = /^(?:kv|kv-v1|kv-v2|generic)$/;
const INERT_FLAGS = [
  {
    name: 'seal_wrap',
    why: 'seal_wrap has no effect on a new mount, because of --without-seal-wrap',
  },
  {
    name: 'local',
    why: 'local has no effect, because all nodes store all data, also read replicas',
  },
  { name: 'external_entropy_access', why: 'external_entropy_access has no effect' },
  { name: 'force_no_cache', why: 'force_no_cache has no effect, because no cache is ever stale' },
] as const;
/** The types of tokens, by the number that is stored for them. */
export const TOKEN_TYPES = ['', 'service', 'batch', 'default-service', 'default-batch'] as const;

export function isBuiltIn({ type }: OldMount): boolean {
  return BUILT_IN.includes(type);
}

export function converterOf(mount: OldMount): Converter {
  const { at, type } = mount;
  const table = at.startsWith('auth/') ? methodConverters : engineConverters;
  if (table === engineConverters && KV.test(type))
    return isVersioned(mount) ? versionedConverter : plainConverter;
  if (table === engineConverters && type === 'database') return databaseConverter;
  return (Object.hasOwn(table, type) && table[type]) || externalConverter;
}

/** The engines and auth methods of a namespace, and the lifetimes of its token store. */
export function* mountItems({ mounts }: FoundNamespace, staysUnwrapped: boolean): Generator<Item> {
  for (const mount of mounts) {
    const { at, type, entry } = mount;
    const what = at.startsWith('auth/') ? 'auth methods' : 'engines';
    const path = `mounts/${at}`;
    const isTuned = Boolean(entry.config.default_lease_ttl || entry.config.max_lease_ttl);
    if (isBuiltIn(mount)) {
      if (type === 'token' && isTuned) yield mountItem(mount, what);
    } else {
      yield mountItem(mount, what, staysUnwrapped);
      for (const { name, why } of inertFlagsOf(entry))
        if (name !== 'seal_wrap' || staysUnwrapped)
          yield { kind: 'left', what: '', path, why, isExpected: true };
    }
  }
}

function mountItem(mount: FoundMount, what: string, staysUnwrapped = false): Item {
  const { at, type, accessor, entry } = mount;
  const kv = isVersioned(mount)
    ? { type: 'kv', options: { version: '2' } }
    : { type: 'kv1', options: mount.options['version'] ? { version: '1' } : {} };
  const inertFlags = inertFlagsOf(entry).map(({ name }) => name);
  const value = {
    id: entry.uuid,
    accessor,
    ...(KV.test(type) ? kv : { type: type === 'openldap' ? 'ldap' : type, options: {} }),
    ...(!isBuiltIn(mount) && converterOf(mount) === externalConverter && externalOf(mount)),
    ...(['generic', 'openldap'].includes(type) && { typeAlias: type }),
    ...(inertFlags.length > 0 && { inertFlags }),
    ...(staysUnwrapped && inertFlags.includes('seal_wrap') && { staysUnwrapped }),
    description: entry.description,
    tuning: tuningOf(entry),
  };
  return { kind: 'record', what, importer: 'import.mount', name: at, value };
}

/** The flags that have no effect here, unless the cluster wraps the mount. They are still shown, because Terraform would otherwise replace the mount. */
function inertFlagsOf(entry: MountEntry) {
  const flags = { ...entry, ...entry.config };
  return INERT_FLAGS.filter(({ name }) => flags[name] === true);
}

/** A type that isn't built in here may be registered as an external plug-in, also if the old vault had it built in. */
function externalOf({ at, options, entry }: FoundMount) {
  return {
    options: at.startsWith('auth/') ? { ...options, allowed_policies: '*' } : options,
    external: {
      version: externalVersion(entry.plugin_version),
      sha256: entry.running_sha256 ?? '',
    },
  };
}

function isVersioned({ type, options }: OldMount): boolean {
  return type === 'kv-v2' || options['version'] === '2';
}

function tuningOf({ config, table }: MountEntry) {
  const { token_type: type = 0, user_lockout_config: lockout } = config;
  const tokenType = typeof type === 'number' ? TOKEN_TYPES[type] : type;
  const list = (items: readonly string[] | undefined) => items && { items };
  return {
    defaultTtlMs: msOfNs(config.default_lease_ttl),
    maxTtlMs: msOfNs(config.max_lease_ttl),
    listingVisibility: config.listing_visibility,
    tokenType: table === 'auth' && !/^default(?:-service)?$/.test(`${tokenType}`) ? tokenType : '',
    auditNonHmacRequestKeys: list(config.audit_non_hmac_request_keys),
    auditNonHmacResponseKeys: list(config.audit_non_hmac_response_keys),
    passthroughRequestHeaders: list(config.passthrough_request_headers),
    allowedResponseHeaders: list(config.allowed_response_headers),
    ...(lockout && {
      lockoutFailures: lockout.lockout_threshold,
      lockoutMs: msOfNs(lockout.lockout_duration),
      lockoutForgottenMs: msOfNs(lockout.lockout_counter_reset),
      lockoutOff: lockout.disable_lockout === true,
    }),
  };
}
