import { invalidRequest } from '../../../../lib/index.ts';
import {
  connectionFlags,
  connectionTexts,
  connectionTimes,
  type DirectorySettings,
  directoryCredentials,
  serverTrustOf,
} from '../../../../outbound/ldap/index.ts';
import {
  type MessageOf,
  type MessageSpec,
  MountRecords,
  MountSetting,
  type OutsideOnly,
  pluginError,
  type ReadsMount,
  type WritesMount,
} from '../../../../vault/index.ts';
import {
  passwordsOf,
  planOf,
  type RotatingAccount,
  type RotationPlan,
} from '../../../account-rotation/index.ts';
import { accounts, kinds } from '../records.ts';
import type { AccountForm } from '../server/directory.ts';
import type { CredentialType, Schema } from '../server/password-change.ts';

const text = (about: string, max = 4096) => ({ type: 'string', max, about }) as const;

/** The fields of the directory's configuration that callers can write and read. */
export const configFields = {
  url: connectionTexts.url,
  schema: text('"openldap", "ad" (Active Directory) or "racf"'),
  binddn: text("The vault's own account, which manages the others"),
  userdn: text('Base DN for account searches'),
  userattr: text('The attribute with their names; default: as usual for the schema'),
  upndomain: text('The domain to add to names: NAME@DOMAIN (Active Directory)'),
  passwordPolicy: text('Password policy; "": letters and digits'),
  length: {
    type: 'uint32',
    httpUnset: 'left-out',
    about: 'Length of passwords without a password policy; 0: 64',
  },
  credentialType: text('For RACF: "password" (8 characters) or "phrase"'),
  certificate: connectionTexts.certificate,
  tlsMinVersion: connectionTexts.tlsMinVersion,
  tlsMaxVersion: connectionTexts.tlsMaxVersion,
  ...connectionFlags,
  ...connectionTimes,
  skipStaticRoleImportRotation: {
    type: 'bool',
    about: 'New static roles keep the password until the first scheduled rotation',
  },
  rotationPeriodMs: {
    type: 'uint64',
    httpUnset: 'left-out',
    about: "How often the vault's own password is rotated; 0: only on request",
  },
  rotationSchedule: {
    ...text('Rotation schedule in cron format, instead of a period', 256),
    httpUnset: 'left-out',
  },
  rotationWindowMs: {
    type: 'uint64',
    httpUnset: 'left-out',
    about: 'How late a scheduled rotation may start; 0: unlimited',
  },
  disableAutomatedRotation: { type: 'bool', about: 'Rotate the password only on request' },
} as const satisfies MessageSpec;

/** The fields of the directory's configuration that are stored, but never returned. */
export const secretFields = {
  clientTlsCert: { ...text('The client certificate for the directory, in PEM', 65_536) },
  clientTlsKey: { ...text('Its private key, in PEM', 65_536), sensitive: true },
} as const satisfies MessageSpec;

export type ConfigFields = MessageOf<typeof configFields> & MessageOf<typeof secretFields>;

export interface ReachedConfig extends ConfigFields {
  readonly isOutsideOnly?: OutsideOnly;
}

export interface DirectoryConfig extends ReachedConfig {
  /** A random text that changes with every write, so that open connections are replaced. */
  readonly version: string;
}

export const CONFIG_DEFAULTS: Partial<ConfigFields> = {
  url: 'ldap://127.0.0.1',
  schema: 'openldap',
  credentialType: 'password',
  tlsMinVersion: 'tls12',
  tlsMaxVersion: 'tls13',
  connectionTimeoutMs: 30_000,
  requestTimeoutMs: 90_000,
};

export const NAME_ATTRIBUTES: Readonly<Record<Schema, string>> = {
  openldap: 'cn',
  ad: 'userPrincipalName',
  racf: 'racfid',
};

export const directoryConfig = new MountSetting<DirectoryConfig>({
  type: 'directory',
  path: '{mount}/config',
  kind: kinds.config,
  setting: {
    rotated: { fields: ['bindpass'], account: 'binddn' },
    credentials: { ...directoryCredentials, hasAccounts: (c) => accounts.isAny(c) },
    refersTo: { passwordPolicy: 'policy.putPassword' },
    transient: ['verifyConnection'],
    stored(c): object | undefined {
      const config = directoryConfig.read(c);
      if (config === undefined) return undefined;
      const bindpass = passwordsOf(readRoot(c));
      return { ...config, version: '', ...serverTrustOf(config), bindpass };
    },
  },
  readableFields: {
    ...configFields,
    lastRotationAtMs: {
      type: 'uint64',
      httpName: 'last_bind_password_rotation',
      httpUnset: 'left-out',
      about: 'When the vault last rotated its own password',
    },
  },
  describe: (_, c) => ({ lastRotationAtMs: readRoot(c)?.rotatedAtMs ?? 0 }),
  ifUnset: () =>
    pluginError('directory.not-found', 'Cannot read the configuration: there is none yet'),
});
export const roots = new MountRecords<RotatingAccount>(kinds.root);
/** The key of a mount's only configuration record, and of its only root login. */
export const CONFIG_KEY = 'config';

export const readRoot = (c: ReadsMount): RotatingAccount | undefined => roots.read(c, CONFIG_KEY);
export const writeRoot = (c: WritesMount, root: RotatingAccount, wakeAtMs: number) =>
  roots.write(c, [CONFIG_KEY], root, wakeAtMs);

/** Everything that is needed to connect to the directory. */
export interface DirectoryAccess {
  readonly config: DirectoryConfig;
  readonly root: RotatingAccount;
}

/** @throws StrongroomError `request.invalid` */
export function requireAccess(c: ReadsMount): DirectoryAccess {
  const config = directoryConfig.read(c);
  const root = readRoot(c);
  if (config === undefined || root === undefined)
    throw invalidRequest('missing LDAP configuration: write "config" first');
  return { config, root };
}

export function settingsOf(
  config: ConfigFields,
  { username, password }: RotatingAccount['login'],
): DirectorySettings {
  return { ...config, binddn: username, bindpass: password };
}

export function formOf(config: ConfigFields): AccountForm {
  return {
    ...config,
    schema: config.schema as Schema,
    credentialType: config.credentialType as CredentialType,
  };
}

export function rootPlanOf(config: ConfigFields): RotationPlan {
  return { ...planOf(config), isOff: config.disableAutomatedRotation };
}

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';

/**
 * The default password policy. RACF passwords have eight characters, and not every system accepts lowercase letters.
 */
export function defaultPasswordPolicy({ schema, credentialType, length }: ConfigFields): string {
  const isShort = schema === 'racf' && credentialType !== 'phrase';
  // Active Directory requires three kinds of characters.
  const sets = [LETTERS, ...(isShort ? [] : [LETTERS.toLowerCase()]), '0123456789'];
  const rules = sets.map((set) => `rule "charset" { charset = "${set}" min-chars = 1 }`);
  return `length = ${length || (isShort ? 8 : 64)}\n${rules.join('\n')}`;
}
