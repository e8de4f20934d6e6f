import { invalidRequest } from '../../../lib/index.ts';
import { googleKeyIn, newGoogleToken } from '../../../outbound/google/index.ts';
import {
  defineOperation,
  issueLease,
  type LeaseKind,
  leaseResponse,
  type Operation,
  type ProcedureContext,
  revision,
  type StorageTransaction,
} from '../../../vault/index.ts';
import { mountField } from '../common-fields.ts';
import { impersonated, nameField, scopesOf, staticAccounts } from './accounts.ts';
import { knownGoogle } from './config.ts';
import { GoogleAccounts, type GoogleDeps } from './google-account.ts';

const TOKEN_MS = 3_600_000;

/** The lease of a Google access token. Revoking it does nothing, because Google can't end a token early. */
export const tokenLease: LeaseKind = {
  expiresByItself: 'access tokens',
  revoke: () => Promise.resolve(),
};

interface TokenAccount {
  readonly serviceAccountEmail: string;
  readonly tokenScopes: readonly string[];
  readonly ttlMs?: number;
  /** The JSON file with the service account's key. Without one, the vault impersonates the account. */
  readonly file?: string;
}

/** The operations that issue access tokens by impersonation, which needs no key of the service account. */
export function tokenOperations(deps: GoogleDeps): readonly Operation[] {
  const ofStatic = (storage: StorageTransaction, { mount }: ProcedureContext, name: string) => {
    const account = staticAccounts.require({ storage, mount }, name);
    if (account.secretType === 'access_token') return account;
    throw invalidRequest('This static account issues keys: its secret_type is service_account_key');
  };
  return [
    ...issuingTokens(
      deps,
      'ImpersonatedToken',
      'impersonated-account',
      (storage, { mount }, name) => impersonated.require({ storage, mount }, name),
    ),
    ...issuingTokens(deps, 'StaticToken', 'static-account', ofStatic),
  ];
}

/** The two operations that issue Google tokens: clients read or write the same path, with different rights. */
export function issuingTokens(
  deps: GoogleDeps,
  what: string,
  folder: string,
  find: (storage: StorageTransaction, c: ProcedureContext, name: string) => TokenAccount,
): readonly Operation[] {
  return (['read', 'update'] as const).map((capability) =>
    defineOperation({
      name: `gcpcredentials.${capability === 'read' ? 'issue' : 'post'}${what}`,
      summary: `Issues an access token for the ${folder.replace('-', ' ')}${capability === 'read' ? '' : ', by a write'}`,
      pathTemplate: `{mount}/${folder}/{name}/token`,
      capability,
      engine: 'gcpcredentials',
      makesNew: true,
      addsData: true,
      request: { mount: mountField, name: nameField },
      response: {
        revision,
        ...leaseResponse,
        token: { type: 'string', sensitive: true, about: 'The access token' },
        expiresAtSeconds: { type: 'uint64', about: 'When it expires, in seconds since 1970' },
        tokenTtlMs: { type: 'uint64', about: 'How long it is still valid' },
      },
      run: {
        kind: 'procedure',
        async handle(c, { name }) {
          const { mount } = c;
          const { result: found } = await c.transact((storage) => ({
            account: find(storage, c, name),
            known: knownGoogle({ storage, mount }),
          }));
          const { serviceAccountEmail: email, ttlMs = 0, ...account } = found.account;
          const lastsMs = ttlMs || TOKEN_MS;
          const grant = {
            kind: 'token',
            path: `${folder}/${name}/token`,
            data: {},
            ttlMs: lastsMs,
            maxTtlMs: lastsMs,
            renewable: false,
          };
          return await issueLease(c, grant, async ({ endsAtMs }) => {
            const seconds = Math.floor((endsAtMs - c.nowMs) / 1000);
            const accounts = new GoogleAccounts(deps, found.known);
            const scopes = scopesOf(account);
            const { token, expiresAtMs } =
              account.file === undefined
                ? await accounts.tokenOf(email, scopes, seconds)
                : await newGoogleToken(googleKeyIn(account.file), scopes, {
                    nowMs: deps.clock.wallMs(),
                    reach: found.known.reach,
                  });
            return {
              token,
              expiresAtSeconds: Math.floor(expiresAtMs / 1000),
              tokenTtlMs: seconds * 1000,
            };
          });
        },
      },
    }),
  );
}
