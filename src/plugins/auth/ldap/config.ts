import { invalidRequest, type Payload } from '../../../lib/index.ts';
import {
  checkSettings,
  connectionFlags,
  connectionTexts,
  connectionTimes,
  type DirectorySettings,
  directoriesOf,
  directoryCredentials,
  type ReachedDirectory,
  serverTrustOf,
  urlsOf,
  warningsOfSettings,
} from '../../../outbound/ldap/index.ts';
import {
  type Egress,
  isSameSecret,
  type MessageSpec,
  MountSetting,
  type Operation,
  type OutsideOnly,
} from '../../../vault/index.ts';
import {
  readableTokenSettings,
  settingsFrom,
  type TokenSettings,
  tokenSettings,
} from '../token-settings.ts';

/** The kinds of records. They are stored on disk, so never renumber them. */
export const kinds = { config: 1, user: 2, group: 3 } as const;

const text = (about: string, max = 4096) => ({ type: 'string', max, about }) as const;
const flag = (about: string) => ({ type: 'bool', about }) as const;

const texts = {
  url: connectionTexts.url,
  certificate: connectionTexts.certificate,
  binddn: text('The account that searches for users'),
  userdn: text('Base DN for user searches'),
  userattr: text('The attribute with the login name'),
  userfilter: text('The filter that finds a user; {{.UserAttr}} and {{.Username}} are filled in'),
  upndomain: text('Users log in as NAME@DOMAIN (Active Directory)'),
  groupdn: text('Base DN for group searches; "": don\'t search for groups'),
  groupfilter: text(
    "The filter that finds a user's groups; {{.UserDN}} and {{.Username}} are filled in",
  ),
  groupattr: text('The attribute with the name of a group, or with the groups of a user'),
  tlsMinVersion: connectionTexts.tlsMinVersion,
  tlsMaxVersion: connectionTexts.tlsMaxVersion,
} as const satisfies MessageSpec;
const flags = {
  ...connectionFlags,
  discoverdn: flag('Search for users with an anonymous bind'),
  usernameAsAlias: flag('Use the typed name for the alias, instead of the one in the directory'),
  caseSensitiveNames: flag('Treat "ana" and "Ana" as different users'),
  useTokenGroups: flag(
    'Use all groups that Active Directory counts, including nested ones, instead of groupfilter',
  ),
  anonymousGroupSearch: flag('Search for groups with an anonymous bind'),
  denyNullBind: flag('No effect: an empty password is always refused'),
} as const satisfies MessageSpec;
/** The fields of the configuration, except those of its tokens. */
export const fields = {
  ...texts,
  ...flags,
  ...connectionTimes,
  bindpass: { ...text('Password of that account'), sensitive: true, isTyped: true },
} as const satisfies MessageSpec;
type Texts = Readonly<Record<keyof typeof texts, string>>;
type Flags = Readonly<Record<keyof typeof flags, boolean>>;
export interface LdapConfig extends Texts, Flags, DirectorySettings, TokenSettings {
  /** The `bindpass` that people configured before the vault changed it; "": the current one. */
  readonly writtenBindpass: string;
  /** The next password while the vault changes it. It may already be valid. */
  readonly nextBindpass: string;
  readonly isOutsideOnly: OutsideOnly;
}

/** Vault's defaults. */
const defaults = {
  url: 'ldap://127.0.0.1',
  writtenBindpass: '',
  nextBindpass: '',
  clientTlsCert: '',
  clientTlsKey: '',
  userattr: 'cn',
  userfilter: '({{.UserAttr}}={{.Username}})',
  groupfilter: '(|(memberUid={{.Username}})(member={{.UserDN}})(uniqueMember={{.UserDN}}))',
  groupattr: 'cn',
  tlsMinVersion: 'tls12',
  tlsMaxVersion: 'tls13',
  denyNullBind: true,
  connectionTimeoutMs: 10_000,
  requestTimeoutMs: 10_000,
  isOutsideOnly: undefined,
  ...settingsFrom({}, undefined),
};

/** The values that mark a `bindpass` as not rotated by the vault. */
const UNCHANGED = { writtenBindpass: '', nextBindpass: '' };

/** Vault's settings that are accepted only for compatibility, because tools write, read back and compare them. */
const fixed = {
  use_pre111_group_cn_behavior: {
    is: false,
    why: 'groups keep the names that they have in the directory',
  },
  dereference_aliases: { is: 'never', why: 'an alias could refer to somebody else' },
  max_page_size: { is: -1, or: [0], why: 'results are not paged' },
};

/** What this node allows for directories. */
export interface DirectoryRules {
  /** Accepts a directory without verified TLS. */
  readonly isLenient: boolean;
}

export type ReachedLdap = LdapConfig & ReachedDirectory;

export function reached(egress: Egress, config: LdapConfig): ReachedLdap {
  // As in Vault, an empty filter stands for the default one.
  const userfilter = config.userfilter || defaults.userfilter;
  return { ...config, userfilter, reach: egress.reach(config, urlsOf(config)) };
}

export const ldapConfig = new MountSetting<LdapConfig>({
  type: 'ldap',
  path: 'auth/{mount}/config',
  kind: kinds.config,
  fields,
  http: { fixed },
  readableFields: readableTokenSettings,
  defaults,
  ifUnset: 'defaults',
  setting: {
    credentials: {
      ...directoryCredentials,
      held(c): object {
        const config = ldapConfig.current(c);
        return {
          ...config,
          ...serverTrustOf(config),
          bindpass: [config.bindpass, config.nextBindpass],
        };
      },
    },
  },
});

export function configOperations({ isLenient }: DirectoryRules): readonly Operation[] {
  const put = ldapConfig.configure({
    name: 'configure',
    summary: 'Configures the directory and how users and groups are found in it',
    moreFields: {
      ...tokenSettings,
      clientTlsCert: {
        ...text('The client certificate for the directory, in PEM', 65_536),
        optional: true,
      },
      clientTlsKey: { ...text('Its private key, in PEM', 65_536), sensitive: true, optional: true },
    },
    reach: { addresses: ['url'], boundTo: ['binddn'] },
    async checked(wanted, { request, before }) {
      const stored = {
        ...withRotatedPassword(wanted, before),
        ...settingsFrom(request, before),
        clientTlsCert: request.clientTlsCert ?? wanted.clientTlsCert,
        clientTlsKey: request.clientTlsKey ?? wanted.clientTlsKey,
        // Attributes have no letter case, and clients compare what they read back with Vault's spelling.
        userattr: wanted.userattr.toLowerCase(),
      };
      await requireValid(stored, isLenient);
      return stored;
    },
    warnings: (config, c, request) => [
      ...warningsOf(config, request),
      ...reachWarnings(reached(c.mount.egress, config)),
    ],
  });
  return [put, ldapConfig.show('Shows the configuration, but never the password')];
}

/** @throws StrongroomError `request.invalid` */
export async function requireValid(config: LdapConfig, isLenient: boolean): Promise<void> {
  checkSettings(config, isLenient);
  // Imported on demand, so a node starts without the library for directories.
  const { isFilter } = await import('./filter.ts');
  for (const name of ['userfilter', 'groupfilter'] as const)
    if (config[name] !== '' && !isFilter(config[name]))
      throw invalidRequest(`${name} is not a filter such as ${defaults[name]}`);
}

/** Keeps the password that the vault has rotated, if a tool writes the original one again. */
function withRotatedPassword(wanted: LdapConfig, before: LdapConfig | undefined): LdapConfig {
  const { binddn, bindpass } = wanted;
  if (before === undefined || before.binddn !== binddn) return { ...wanted, ...UNCHANGED };
  const isAsWritten =
    before.writtenBindpass !== '' && isSameSecret(bindpass, before.writtenBindpass);
  if (isAsWritten) return { ...wanted, bindpass: before.bindpass };
  return isSameSecret(bindpass, before.bindpass) ? wanted : { ...wanted, ...UNCHANGED };
}

/** Warns about addresses that the node will not connect to, because nobody could log in. */
function reachWarnings(config: ReachedLdap): readonly string[] {
  return directoriesOf(config).flatMap(({ url, host }) => {
    try {
      config.reach.to(host);
      return [];
    } catch {
      return [
        `url: this node may not connect to ${url} outside the root namespace: allow it with rotation.allowAddresses in the node configuration`,
      ];
    }
  });
}

/** Warns about settings that are accepted for compatibility, although others could read or fake the traffic. */
function warningsOf(config: LdapConfig, { bindpass }: Payload): readonly string[] {
  const isOld = typeof bindpass === 'string' && !isSameSecret(bindpass, config.bindpass);
  return [
    ...(isOld ? ['bindpass is outdated: the vault keeps using the rotated password'] : []),
    ...warningsOfSettings(config),
    ...(config.denyNullBind ? [] : ['deny_null_bind: an empty password is always rejected']),
  ];
}
