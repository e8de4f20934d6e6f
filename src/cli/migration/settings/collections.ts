import { randomBytes } from 'node:crypto';
import type { Payload } from '../../../lib/index.ts';
import { importedSshRole } from '../imported-ssh-role.ts';
import { writableDetails } from './connection-details.ts';
import type { Advice } from './settings-item.ts';

/** One kind of items in an engine or auth method, at paths that both servers have. */
export interface Collection {
  /** The path that lists the items' names. Undefined for a single item. */
  readonly list?: string;
  /** The path below the mount. `{name}` is a listed name. */
  readonly item: string;
  /** The path of the item that creates this one automatically (`SettingsItem.partOf`). */
  readonly partOf?: string;
  /** Response fields that cannot be set, or have no meaning here. */
  readonly without?: readonly string[];
  /** Converts a response to a request, if their formats differ. */
  readonly written?: (data: Payload) => Payload;
  /** For imports from other products: converts settings that would mean something else here. */
  readonly imported?: (data: Payload) => Payload;
  /** Additional fields for a new item. */
  readonly first?: () => Payload;
  /** Secrets that no server returns, so a person has to supply them. */
  readonly byHand?: ByHand;
  /**
   * Why a person has to create these items. Until the target has one of the same name, the import and its verification
   * fail.
   */
  readonly obstacle?: Advice;
}

interface ByHand {
  readonly why: string;
  readonly next: string;
  /** The advice applies only to items in which this field is true or a text that is not empty. */
  readonly ifSet?: string;
}

export interface Collections {
  readonly collections: readonly Collection[];
  /** Items that are not imported, by the path that lists them. */
  readonly left?: readonly (ByHand & { readonly list: string })[];
}

const CONFIG = 'config';

const jwt: Collections = {
  collections: [
    {
      item: CONFIG,
      without: ['status'],
      // `oidc_response_types` is dropped if it has the value that this server always uses, because the field isn't
      // returned here.
      written: ({ oidc_response_types: types, ...rest }) =>
        String(types) === 'code' ? rest : { ...rest, oidc_response_types: types },
      byHand: {
        why: 'its client secret cannot be exported',
        next: 'strongroom write {at}/config oidc_client_secret=-',
        ifSet: 'oidc_client_id',
      },
    },
    { list: 'role', item: 'role/{name}' },
  ],
};

/** The settings to import, by the type of the auth method. */
export const methodCollections: Readonly<Record<string, Collections>> = {
  token: { collections: [{ list: 'roles', item: 'roles/{name}', without: ['name'] }] },
  approle: {
    collections: [
      {
        list: 'role',
        item: 'role/{name}',
        // An older name of secret_id_bound_cidrs, which OpenBao doesn't return.
        without: ['bound_cidr_list'],
        byHand: {
          why: 'secret ids cannot be exported; the role ids stay the same',
          next: 'create new ones: strongroom write {at}/role/NAME/secret-id',
          ifSet: 'bind_secret_id',
        },
      },
      { list: 'role', item: 'role/{name}/role-id', partOf: 'role/{name}' },
    ],
  },
  userpass: {
    collections: [
      {
        list: 'users',
        item: 'users/{name}',
        // An imported user gets a random password, so that nobody can log in until a new one is set.
        first: () => ({ password: randomBytes(48).toString('base64') }),
        byHand: {
          why: 'passwords cannot be exported, so these users cannot log in yet',
          next: 'set one for each: strongroom write {at}/users/NAME/password password=-',
        },
      },
    ],
  },
  jwt,
  oidc: jwt,
  ldap: {
    collections: [
      {
        item: CONFIG,
        // `max_page_size` is ignored, because this server reads LDAP results in one piece.
        without: ['max_page_size'],
        byHand: {
          why: 'its bind password cannot be exported',
          next: 'strongroom write {at}/config bindpass=-',
          ifSet: 'binddn',
        },
      },
      { list: 'groups', item: 'groups/{name}' },
      { list: 'users', item: 'users/{name}' },
    ],
  },
  github: {
    collections: [
      { item: CONFIG },
      { list: 'map/teams', item: 'map/teams/{name}', without: ['key'] },
      { list: 'map/users', item: 'map/users/{name}', without: ['key'] },
    ],
  },
  kubernetes: {
    collections: [
      {
        item: CONFIG,
        without: ['token_reviewer_jwt_set'],
        byHand: {
          why: 'its token for Kubernetes cannot be exported',
          next: 'strongroom write {at}/config token_reviewer_jwt=-',
          ifSet: 'token_reviewer_jwt_set',
        },
      },
      { list: 'role', item: 'role/{name}' },
    ],
  },
  aws: {
    collections: [
      {
        item: 'config/client',
        without: ['access_key'],
        byHand: {
          why: 'its secret key for AWS cannot be exported',
          next: 'strongroom write {at}/config/client access_key=ID secret_key=-',
          ifSet: 'access_key',
        },
      },
      { item: 'config/identity' },
      { list: 'config/sts', item: 'config/sts/{name}' },
      {
        list: 'roles',
        item: 'role/{name}',
        without: ['role_id', 'bound_iam_principal_id'],
        // Unique ids are not resolved during the import, because the target has no AWS key yet.
        written: (data) => ({ ...data, resolve_aws_unique_ids: false }),
        byHand: {
          why: 'they accept an AWS role that was deleted and created again, until its unique id is resolved',
          next: 'once the method has its key: strongroom write {at}/role/NAME resolve_aws_unique_ids=true',
          ifSet: 'resolve_aws_unique_ids',
        },
      },
    ],
  },
  gcp: {
    collections: [
      {
        item: CONFIG,
        without: ['client_email', 'client_id', 'private_key_id', 'project_id'],
        byHand: {
          why: 'its key for Google cannot be exported',
          next: 'strongroom write {at}/config credentials=@FILE, which most roles do not need',
          ifSet: 'client_email',
        },
      },
      { list: 'roles', item: 'role/{name}', without: ['role_id'] },
    ],
  },
  azure: {
    collections: [
      {
        item: CONFIG,
        without: ['root_password_expiration_date', 'root_password_ttl'],
        byHand: {
          why: 'its secret for Azure cannot be exported',
          next: 'strongroom write {at}/config client_secret=-, which most roles do not need',
          ifSet: 'client_id',
        },
      },
      { list: 'role', item: 'role/{name}' },
    ],
  },
  cert: {
    collections: [{ item: CONFIG }, { list: 'certs', item: 'certs/{name}' }],
    left: [
      {
        list: 'crls',
        why: 'CRLs cannot be exported in full',
        next: 'write the lists again, with the same names',
      },
    ],
  },
};

const PKI_BY_HAND = {
  why: 'the private key of a CA cannot be exported',
  next: 'import it from your own backup, or create a new CA that the old one signs; see "PKI" in the manual',
};

const presence = () => ({});
const OIDC_BY_HAND: Advice = {
  why: 'its key or secret cannot be exported, and programs know it by an id that another vault cannot reuse',
  next: 'create it here with the same name, and tell the programs that use it',
};

/** The settings to import below `identity`, in addition to entities and groups. */
export const identityCollections: readonly Collection[] = [
  {
    list: 'mfa/login-enforcement',
    item: 'mfa/login-enforcement/{name}',
    written: presence,
    obstacle: {
      why: 'users log in here without their second factor, because its secrets cannot be exported',
      next: 'set up the methods here, and an enforcement with the same name',
    },
  },
  { list: 'oidc/scope', item: 'oidc/scope/{name}' },
  ...['key', 'role', 'assignment', 'client', 'provider'].map((kind) => ({
    list: `oidc/${kind}`,
    item: `oidc/${kind}/{name}`,
    written: presence,
    obstacle: OIDC_BY_HAND,
  })),
];

/** The settings of a KV engine with versions. Without versions, "config" would be the path of a secret. */
export const versionedCollections: Collections = { collections: [{ item: CONFIG }] };

export const quotaCollections: readonly Collection[] = ['rate-limit', 'lease-count'].map(
  (kind) => ({
    list: kind,
    item: `${kind}/{name}`,
    without: ['name', 'type'],
    // A quota without a path applies everywhere, so `inheritable` is left out for it.
    written: ({ inheritable, ...rest }) => (rest['path'] === '' ? rest : { ...rest, inheritable }),
  }),
);

/**
 * The settings to import, by the type of the secrets engine. Keys of transit and authorities of PKI are imported
 * separately.
 */
export const engineCollections: Readonly<Record<string, Collections>> = {
  kv: { collections: [] },
  transit: { collections: [{ item: 'config/keys' }] },
  pki: {
    collections: [
      { item: 'config/urls' },
      { item: 'config/crl' },
      { item: 'config/cluster' },
      {
        list: 'roles',
        item: 'roles/{name}',
        // Vault 2.0 returns 0 for the default of an RSA role.
        written: (role) =>
          role['key_type'] === 'rsa'
            ? { ...role, signature_bits: role['signature_bits'] || 256 }
            : role,
      },
      // OpenBao requires that the roles in these settings exist.
      { item: 'config/acme' },
    ],
    left: [{ list: 'keys', ...PKI_BY_HAND }],
  },
  ssh: {
    collections: [{ list: 'roles', item: 'roles/{name}', imported: importedSshRole }],
    left: [
      {
        list: 'issuers',
        why: 'the private key of a CA cannot be exported',
        next: 'create a new one, and have hosts trust both',
      },
    ],
  },
  database: {
    collections: [
      {
        list: 'config',
        item: 'config/{name}',
        without: ['verify_connection', 'connection_details'],
        written: (data) => ({ ...data, ...writableDetails(data) }),
        // The connection is not verified, because it has no password yet.
        first: () => ({ verify_connection: false }),
        byHand: {
          why: 'its password cannot be exported',
          next: 'strongroom write {at}/config/NAME password=-',
        },
      },
      { list: 'roles', item: 'roles/{name}' },
    ],
    left: [
      {
        list: 'static-roles',
        why: 'two vaults that rotate the same password lock each other out',
        next: 'when you switch over, delete them there and create them here',
      },
    ],
  },
  rabbitmq: {
    collections: [{ item: 'config/lease' }, { list: 'roles', item: 'roles/{name}' }],
  },
  aws: {
    collections: [
      {
        item: 'config/root',
        without: ['access_key'],
        byHand: {
          why: 'its key for the account cannot be exported',
          next: 'strongroom write {at}/config/root access_key=ID secret_key=-',
        },
      },
      { item: 'config/lease' },
      { list: 'roles', item: 'roles/{name}' },
    ],
    left: [
      {
        list: 'static-roles',
        why: 'two vaults that rotate the same keys lock programs out',
        next: 'when you switch over, delete them there and create them here',
      },
    ],
  },
  totp: {
    collections: [],
    left: [{ list: 'keys', why: 'they cannot be exported', next: 'add them again' }],
  },
  ldap: {
    collections: [
      {
        item: CONFIG,
        // The configuration gets a random password, because one is required and the source doesn't return its own.
        first: () => ({ bindpass: randomBytes(48).toString('base64'), verify_connection: false }),
        byHand: {
          why: 'its password for the directory cannot be exported',
          next: 'strongroom write {at}/config bindpass=-',
        },
      },
      { list: 'role', item: 'role/{name}' },
    ],
    left: ['static-role', 'library'].map((list) => ({
      list,
      why: 'two vaults that rotate the same password lock each other out',
      next: 'when you switch over, delete them there and create them here',
    })),
  },
  kubernetes: {
    collections: [
      {
        item: CONFIG,
        byHand: {
          why: 'its token for Kubernetes cannot be exported',
          next: 'strongroom write {at}/config service_account_jwt=-',
        },
      },
      { list: 'roles', item: 'roles/{name}' },
    ],
  },
};
