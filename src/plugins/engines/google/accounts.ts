import { invalidRequest } from '../../../lib/index.ts';
import {
  leasesLeft,
  type MessageOf,
  type MessageSpec,
  NamedRecords,
  type Operation,
  storeOf,
} from '../../../vault/index.ts';
import { mountField } from '../common-fields.ts';
import { kinds } from './config.ts';

export const nameField = { type: 'string', max: 128, isName: true, about: 'The name' } as const;
const CLOUD = 'https://www.googleapis.com/auth/cloud-platform';
/** The longest lifetime that Google allows for an access token, in organisations that allow more than an hour. */
const TOKEN_MS_MAX = 43_200_000;

const shared = {
  serviceAccountEmail: { type: 'string', max: 256, about: 'An existing service account' },
  tokenScopes: { type: { list: 'string' }, about: `Scopes of its tokens; none: ${CLOUD}` },
} as const satisfies MessageSpec;

const impersonatedFields = {
  ...shared,
  ttlMs: { type: 'uint64', about: 'TTL of its tokens; 0: an hour' },
} as const satisfies MessageSpec;

const staticFields = {
  ...shared,
  secretType: {
    type: 'string',
    max: 64,
    choices: ['access_token', 'service_account_key'],
    about: '"access_token" or "service_account_key"',
  },
} as const satisfies MessageSpec;

const engine = { type: 'gcpcredentials', isCreatedByEither: true } as const;
const request = { mount: mountField, name: nameField };

export const impersonated = new NamedRecords<MessageOf<typeof impersonatedFields>>({
  ...engine,
  what: 'ImpersonatedAccount',
  noun: 'impersonated account',
  path: '{mount}/impersonated-account/{name}',
  listAlsoAt: '{mount}/impersonated-accounts',
  request,
  store: storeOf(kinds.impersonated),
  readableFields: impersonatedFields,
});

const why =
  'the vault does not change the permissions of existing accounts; a roleset gets one with bindings';
export const staticAccounts = new NamedRecords<MessageOf<typeof staticFields>>({
  ...engine,
  what: 'StaticAccount',
  noun: 'static account',
  path: '{mount}/static-account/{name}',
  listAlsoAt: '{mount}/static-accounts',
  request,
  store: storeOf(kinds.staticAccount),
  readableFields: staticFields,
  http: { fixed: { bindings: { is: {}, or: ['', null], why } } },
});

export function accountOperations(): readonly Operation[] {
  return [
    impersonated.merge({
      summary: 'Names a service account for which the vault issues access tokens',
      fields: impersonatedFields,
      checked(account) {
        check(account);
        if (account.ttlMs > TOKEN_MS_MAX)
          throw invalidRequest('ttl must be at most 12 hours, the maximum in Google Cloud');
        return account;
      },
    }),
    ...impersonated.others(),
    staticAccounts.merge({
      summary: 'Names a service account for which the vault issues keys or access tokens',
      fields: staticFields,
      defaults: { secretType: 'access_token' },
      checked(account, { before }) {
        check(account);
        if (before !== undefined && before.serviceAccountEmail !== account.serviceAccountEmail)
          throw invalidRequest('cannot change the service_account_email of a static account');
        return account;
      },
    }),
    ...staticAccounts.others({
      delete: 'Deletes a static account here; the service account stays',
      deleteWarnings: (c, name) => leasesLeft(c, ['static-account', name]),
    }),
  ];
}

export function scopesOf({ tokenScopes }: { readonly tokenScopes: readonly string[] }) {
  return tokenScopes.length === 0 ? [CLOUD] : tokenScopes;
}

/** @throws StrongroomError `request.invalid` */
function check({ serviceAccountEmail, tokenScopes }: MessageOf<typeof shared>): void {
  if (!/^[\w.-]+@[\w.-]+$/.test(serviceAccountEmail))
    throw invalidRequest(
      'service_account_email must look like "deploy@shop.iam.gserviceaccount.com"',
    );
  if (!tokenScopes.every((scope) => scope.startsWith('https://')))
    throw invalidRequest(`token_scopes must look like "${CLOUD}"`);
}
