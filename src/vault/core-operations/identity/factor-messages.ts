import { moreField, pageFields, revision } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import { steeringFields } from '../../plugin/settings/setting-fields.ts';

const id = { type: 'string', max: 64, about: 'The id; empty: create a new one' } as const;
const name = { type: 'string', max: 128, about: 'Its name, for people' } as const;
const ids = (httpName: string, about: string) =>
  ({ type: { list: 'string' }, httpName, about }) as const;
const entityId = { type: 'string', max: 64, about: 'The entity' } as const;

const form = {
  issuer: { type: 'string', max: 128, about: 'The issuer that the authenticator app shows' },
  periodMs: { type: 'uint64', about: 'How long a code is valid; 0: 30 s' },
  digits: { type: 'uint32', about: 'Digits of a code: 6 or 8; 0: 6' },
  algorithm: { type: 'string', max: 16, about: 'SHA1, SHA256 or SHA512; empty: SHA1' },
  keyBytes: { type: 'uint32', httpName: 'key_size', about: 'Bytes of the key; 0: 20' },
  skew: {
    type: 'uint32',
    optional: true,
    about: 'Codes before and after the current one that are also accepted: 0 or 1; absent: 1',
  },
  triesMax: {
    type: 'uint32',
    httpName: 'max_validation_attempts',
    about: 'Wrong codes until the person is locked out; 0: 5',
  },
  qrSize: {
    type: 'uint32',
    optional: true,
    max: 2000,
    about: 'Width of the QR code of a new key in pixels; absent: 200; 0: none',
  },
} as const;

export const change = message('MfaChangeResponse', { revision });
export const byId = message('MfaMethodRequest', { id, ...steeringFields });
export const putMethodRequest = {
  ...steeringFields,
  id: { ...id, httpName: [] },
  name: { ...name, httpName: 'method_name' },
  ...form,
} as const;
export const madeMethod = { revision, id: { ...id, httpName: 'method_id' } } as const;
export const method = message(
  'MfaMethod',
  {
    revision,
    id,
    name,
    ...form,
    skew: { type: 'uint32', about: 'Earlier and later codes that are also accepted' },
  },
  () => ({ type: 'totp' }),
);
export const listMethodsRequest = message('MfaListRequest', pageFields);
export const listMethodsResponse = {
  revision,
  methods: { type: { list: { message: method } }, about: 'Sorted by id' },
  more: moreField,
} as const;

export const ownSecretRequest = { methodId: id } as const;
export const secretRequest = message('MfaSecretRequest', { methodId: id, entityId });
export const secretResponse = message('MfaSecretResponse', {
  revision,
  url: {
    type: 'string',
    sensitive: true,
    about: 'The URL for the authenticator app, shown only once; empty: a key already exists',
  },
  barcode: { type: 'bytes', sensitive: true, about: 'The same URL as a QR code (PNG)' },
});

const ownMethod = message('MfaOwnMethod', {
  id,
  name,
  issuer: form.issuer,
  hasKey: { type: 'bool', about: 'Whether the person has a key for it' },
  isNeeded: { type: 'bool', about: 'Whether the person needs one of its codes to log in' },
});
export const listOwnRequest = message('MfaOwnListRequest', {});
export const listOwnResponse = {
  revision,
  methods: { type: { list: { message: ownMethod } }, about: 'Sorted by id' },
} as const;
export const offeredSecret = message('MfaOfferedSecret', {
  revision,
  url: { type: 'string', sensitive: true, about: 'The URL for the authenticator app' },
  expiresAtMs: { type: 'uint64', about: 'Deadline for confirming the key' },
});
export const ownCodeRequest = message('MfaOwnCodeRequest', {
  methodId: id,
  code: { type: 'string', sensitive: true, max: 16, about: 'The code that the app shows now' },
});

const ruleName = {
  type: 'string',
  max: 128,
  about: 'The name; case-insensitive',
  folded: (input: string) => input.toLowerCase(),
} as const;
export const ruleFields = {
  methodIds: ids('mfa_method_ids', 'One of these methods is enough'),
  accessors: ids('auth_method_accessors', 'For logins with these auth methods'),
  types: ids('auth_method_types', 'For logins with auth methods of these types'),
  groupIds: ids('identity_group_ids', 'For the members of these groups'),
  entityIds: ids('identity_entity_ids', 'For these entities'),
} as const;
export const rule = message('MfaRule', { revision, name: ruleName, ...ruleFields });
export const byName = message('MfaRuleRequest', { name: ruleName });
export const listRulesRequest = message('MfaRuleListRequest', {});
export const listRulesResponse = {
  revision,
  rules: { type: { list: { message: rule } }, about: 'Sorted by name' },
} as const;

export const validateRequest = {
  requestId: { type: 'string', sensitive: true, max: 128, about: 'The mfaRequestId of the login' },
  codes: { type: 'map', sensitive: true, max: 16, about: 'The codes, by id or name of the method' },
} as const;
