import { hasCode, type Payload } from '../../../lib/index.ts';
import type { http } from '../../../lib/wire/index.ts';
import type { SourceVault } from '../source-vault.ts';
import { engineCollections, methodCollections } from './collections.ts';
import type { ItemSet, SettingsItem, Sides } from './settings-item.ts';

export type Base = 'sys/mounts' | 'sys/auth';

/** An engine or auth method that both sides support. */
export interface Mounted {
  /** The mount's path as in requests, such as "auth/approle" or "secret". */
  readonly at: string;
  readonly type: string;
  /** Whether a KV engine keeps versions. */
  readonly isVersioned: boolean;
  readonly accessor: string;
  /** The mount as the source has described it. */
  readonly inSource: http.Mount;
}

/** Built-in engines, which exist on every server. */
const OWN = /^(?:ns_)?(?:system|identity|cubbyhole|token|agent_registry)$/;
const SETTINGS = [
  'default_lease_ttl',
  'max_lease_ttl',
  'listing_visibility',
  'audit_non_hmac_request_keys',
  'audit_non_hmac_response_keys',
  'passthrough_request_headers',
  'allowed_response_headers',
  'token_type',
] as const;

/** Returns the engines or methods of the source except its built-in ones. */
export async function mountsThere(
  source: Pick<SourceVault, 'read'>,
  base: Base,
): Promise<readonly Mounted[]> {
  const entries = Object.entries((await source.read<Record<string, http.Mount>>(base)) ?? {});
  return entries
    .filter(([, mount]) => !OWN.test(mount.type))
    .map(([path, mount]) => ({
      at: `${base === 'sys/auth' ? 'auth/' : ''}${path.replace(/\/$/, '')}`,
      type: typeOf(mount),
      isVersioned: versionOf(mount) === '2',
      accessor: mount.accessor,
      inSource: mount,
    }));
}

/** Returns the mounts to create, except those whose path has another engine or method. */
export function mountSet(sides: Sides, base: Base, mounts: readonly Mounted[]): ItemSet {
  return { name: `${base}/*`, items: () => mounts.map((mount) => mountItem(sides, base, mount)) };
}

/** Whether this server has such an engine or method. */
export function isKnown(base: Base, { type }: Mounted): boolean {
  return Object.hasOwn(base === 'sys/auth' ? methodCollections : engineCollections, type);
}

/** Whether the target has the same type at a mount's path. Somebody may have mounted another engine there. */
export async function isSameHere(sides: Sides, base: Base, { at, type, isVersioned }: Mounted) {
  const here = await readMount(sides, base, at.replace(/^auth\//, ''));
  if (here === undefined || typeOf(here) !== type) return false;
  return type !== 'kv' || (versionOf(here) === '2') === isVersioned;
}

function mountItem(
  { settings }: Sides,
  base: Base,
  { at: mountedAt, inSource }: Mounted,
): SettingsItem {
  const path = mountedAt.replace(/^auth\//, '');
  const at = `${base}/${path}`;
  return {
    path: at,
    readSource: () => Promise.resolve(settingsOf(inSource)),
    async readTarget() {
      const mount = await readMount({ settings }, base, path);
      return mount && settingsOf(mount);
    },
    async write({ type, version, description, seal_wrap, local, lockout, ...config }, isNew) {
      const options = version === undefined ? {} : { options: { version } };
      const first = { type, description, config, seal_wrap, local };
      const tuning = lockout === undefined ? {} : { user_lockout_config: lockout };
      if (isNew) await settings.write(at, { ...first, ...options });
      if (!isNew || lockout !== undefined)
        await settings.write(`${at}/tune`, { description, ...config, ...options, ...tuning });
    },
  };
}

async function readMount(
  { settings }: Pick<Sides, 'settings'>,
  base: Base,
  path: string,
): Promise<http.Mount | undefined> {
  try {
    return await settings.read(`${base}/${path}`);
  } catch (error) {
    if (hasCode(error, 'mount.not-found', 'request.invalid')) return undefined;
    throw error;
  }
}

export function settingsOf(mount: http.Mount): Payload {
  const config: Payload = mount.config ?? {};
  const hasEffect = (flag: 'seal_wrap' | 'local') =>
    mount[flag] && !mount.inert_flags?.includes(flag);
  const isKv = typeOf(mount) === 'kv';
  const set = SETTINGS.flatMap((name) => {
    const value = config[name];
    // The values "hidden" and "default-service" count as unset, because they are the defaults.
    const isSet = value !== undefined && value !== 'hidden' && value !== 'default-service';
    return isSet ? [[name, value]] : [];
  });
  return {
    type: typeOf(mount),
    // `seal_wrap` is copied, so if the target doesn't support it, the mount fails until a person has decided.
    ...(hasEffect('seal_wrap') ? { seal_wrap: true } : {}),
    ...(hasEffect('local') ? { local: true } : {}),
    ...(isKv ? { version: versionOf(mount) } : {}),
    description: mount.description ?? '',
    ...Object.fromEntries(set),
    ...lockoutOf(config['user_lockout_config']),
  };
}

/** Converts the lockout settings, whose fields have other names in requests than in responses. */
function lockoutOf(lockout: unknown): Payload {
  if (typeof lockout !== 'object' || lockout === null) return {};
  const entries = Object.entries(lockout).map(([name, value]) => [
    name.replace(/^user_/, '').replace(/_duration$/, (end) => (/reset_/.test(name) ? '' : end)),
    typeof value === 'boolean' ? value : String(value),
  ]);
  return { lockout: Object.fromEntries(entries) };
}

/** Returns a mount's type, also if it has one of Vault's older names. */
function typeOf({ type }: http.Mount): string {
  if (type === 'openldap') return 'ldap';
  return /^(?:kv|kv-v1|kv-v2|generic)$/.test(type) ? 'kv' : type;
}

function versionOf({ type, options }: http.Mount): string {
  return type === 'kv-v2' ? '2' : `${options?.version ?? 1}`;
}
