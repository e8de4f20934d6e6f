import {
  type Clock,
  type IssuedToken,
  type Life,
  type Payload,
  type Random,
  StrongroomError,
  TokenKeeper,
} from '../../lib/index.ts';
import type { CallOptions } from '../options.ts';
import { type ClientLogin, ownIdentity } from '../own-identity/index.ts';

interface Parts {
  readonly call: (operation: string, request: Payload, options: CallOptions) => Promise<Payload>;
  /** A clock whose timers don't keep the process alive. */
  readonly clock: Clock;
  readonly random: Random;
}

export type OwnLogin = TokenKeeper<IssuedToken>;

/** The token of a client, which logs in before its first call and again before the token expires. */
export function ownLogin(login: ClientLogin, { call, clock, random }: Parts): OwnLogin {
  return new TokenKeeper({
    async logIn() {
      const request = await loginRequest(login);
      const response = await call(`${login.method}.login`, request, { token: '' });
      const { token } = response;
      if (typeof token === 'string' && token !== '') return { token, ...lifeIn(response) };
      throw new StrongroomError(
        'auth.wrong-credentials',
        'Cannot log in: the vault requires a second factor, which a program cannot provide',
      );
    },
    upkeep: ({ token }) => ({
      renew: async (timeoutMs) => lifeIn(await call('token.renewSelf', {}, { token, timeoutMs })),
    }),
    clock,
    random,
  });
}

function lifeIn({ ttlMs, renewable }: Payload): Life {
  return { ttlMs: Number(ttlMs) || Infinity, isRenewable: renewable === true };
}

/** Builds a login request from the program's current credentials. @throws StrongroomError */
async function loginRequest(login: ClientLogin): Promise<Payload> {
  const fields = await ownIdentity(login);
  const mount = login.path ?? login.method;
  if (login.method === 'approle')
    return { mount, roleId: fields['role_id'], secretId: fields['secret_id'] };
  if (login.method !== 'aws') return { mount, ...fields };
  const bytesOf = (name: string) => Buffer.from(fields[name] ?? '', 'base64');
  return {
    mount,
    role: fields['role'],
    iamHttpRequestMethod: fields['iam_http_request_method'],
    iamRequestUrl: bytesOf('iam_request_url'),
    iamRequestBody: bytesOf('iam_request_body'),
    iamRequestHeaders: bytesOf('iam_request_headers').toString(),
  };
}
