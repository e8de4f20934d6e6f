import { type FieldSpec, type MessageOf, type MessageSpec, message } from '../../../vault/index.ts';
import { allows, anyCase, flag, jsonOrText, lifetimeFields } from '../common-fields.ts';

/** Over HTTP, a role returns a field only if it belongs to the role's key type. */
function onlyFor(keyType: string, field: FieldSpec): FieldSpec {
  return {
    ...field,
    toHttp: (value, role: { readonly keyType?: string }, raw) =>
      role.keyType === keyType ? (field.toHttp?.(value, role, raw) ?? value) : undefined,
  };
}

function only(keyType: string, fields: MessageSpec): MessageSpec {
  return Object.fromEntries(
    Object.entries(fields).map(([name, field]) => [name, onlyFor(keyType, field)]),
  );
}

const text = (about: string) => ({ type: 'string', max: 65_536, about }) as const;
const texts = (about: string) => ({ ...text(about), inRules: { isCommaList: true } }) as const;
const allowed = (about: string) => ({ ...texts(about), widenedBy: 'growth' }) as const;

const shared = {
  keyType: {
    type: 'string',
    max: 16,
    ...anyCase,
    about: '"ca": certificates, "otp": one-time passwords',
  },
  defaultUser: texts('The user if a request names none'),
  allowedUsers: allowed('Users that a request may name, separated by commas; "*": all'),
} as const satisfies MessageSpec;

const ofPasswords = {
  cidrList: texts('Networks of the hosts, separated by commas'),
  excludeCidrList: texts('Networks that are excluded from these'),
  port: { type: 'uint32', max: 65_535, about: 'SSH port of the hosts; 0: 22' },
} as const satisfies MessageSpec;

const ofCertificates = {
  allowedUsersTemplate: flag('Allow templates in allowedUsers, as in policies'),
  defaultUserTemplate: flag('Allow templates in defaultUser'),
  allowedDomains: allowed('Domains of hosts, separated by commas; "*": all'),
  allowedDomainsTemplate: flag('Allow templates in allowedDomains'),
  allowCommasInIdentityTemplates: allows(
    'Allow the value of a template to be several names, separated by commas',
  ),
  ttlMs: { type: 'uint64', about: 'TTL of certificates; 0: as set for the mount' },
  maxTtlMs: {
    ...lifetimeFields.maxTtlMs,
    about: 'Maximum TTL of certificates; 0: as set for the mount',
  },
  notBeforeDurationMs: {
    type: 'uint64',
    optional: true,
    about: 'How far the validity of certificates is backdated; default 30 s',
  },
  allowUserCertificates: allows('Allow certificates for users'),
  allowHostCertificates: allows('Allow certificates for hosts'),
  allowBareDomains: allows('Allow the domains themselves as hosts'),
  allowSubdomains: allows('Allow hosts below these domains'),
  allowEmptyPrincipals: allows(
    'Allow certificates without names, which are valid for every user or host',
  ),
  allowedCriticalOptions: allowed(
    'Critical options that a request may set, separated by commas; empty: all that the role does not set',
  ),
  defaultCriticalOptions: {
    type: 'map',
    about: 'Critical options that are merged with those of a request',
  },
  allowedExtensions: allowed('Extensions that a request may set, separated by commas; "*": all'),
  defaultExtensions: { type: 'map', about: 'Extensions if a request sets none' },
  defaultExtensionsTemplate: flag('Allow templates in defaultExtensions'),
  allowUserKeyIds: {
    ...allows('Allow a request to choose the key id'),
    httpName: 'allow_user_key_ids',
  },
  keyIdFormat: text(
    'Template for the key id, with {{token_display_name}}, {{role_name}} and {{public_key_hash}}',
  ),
  allowedUserKeyLengths: {
    type: 'map',
    fromHttp: lengthsSent,
    toHttp: keyLengths,
    about: 'Allowed key types with their lengths, such as rsa: "3072,4096"; none: all',
  },
  algorithmSigner: {
    type: 'string',
    max: 32,
    about:
      'Signature algorithm for RSA keys: "default", "ssh-rsa", "rsa-sha2-256" or "rsa-sha2-512"',
  },
  issuerRef: { type: 'string', max: 128, about: 'The issuer: its id, its name or "default"' },
} as const satisfies MessageSpec;

export const roleFields = { ...shared, ...ofPasswords, ...ofCertificates } as const;

export type Role = MessageOf<typeof roleFields>;

export const readableRole: MessageSpec = {
  ...shared,
  ...only('otp', ofPasswords),
  ...only('ca', ofCertificates),
};

/** The fields of each role in a list. */
export const listedRole = message('SshListedRole', {
  name: { type: 'string', httpName: [], about: 'The name' },
  keyType: shared.keyType,
  issuerRef: onlyFor('ca', ofCertificates.issuerRef),
});

/** Converts `allowed_user_key_lengths` from an HTTP request, where each length is a number or a list of numbers. */
function lengthsSent(sent: unknown): unknown {
  const input = typeof sent === 'string' && sent.trim().startsWith('{') ? jsonOrText(sent) : sent;
  if (typeof input !== 'object' || input === null || Array.isArray(input))
    return input === '' ? {} : (input ?? {});
  return Object.fromEntries(
    Object.entries(input).map(([type, lengths]) => [type, String(lengths)]),
  );
}

function keyLengths(lengths: Readonly<Record<string, string>>): unknown {
  return Object.fromEntries(Object.entries(lengths).map(([type, text]) => [type, lengthsIn(text)]));
}

export function lengthsIn(text: string): readonly number[] {
  return text.split(',').map(Number);
}
