import { RestApi, serverUnreachable } from '../../accounts/index.ts';
import {
  type Clock,
  invalidRequest,
  type Reach,
  randomLetters,
  signedClaims,
} from '../../lib/index.ts';
import {
  defineOperation,
  issueLease,
  type LeaseKind,
  leaseAnswer,
  MountRecords,
  type Operation,
  revision,
} from '../../vault/index.ts';
import { mountField } from '../own-key.ts';
import { type GithubConfig, kinds, requireConfig } from './config.ts';
import { roleField, roles } from './roles.ts';

export interface GithubParts {
  readonly clock: Clock;
  /** The addresses that tenants may use. */
  readonly outside: Reach;
}

const LIMIT_MS = 20_000;
/** GitHub ends tokens after an hour. */
const LIFE_MS = 3_600_000;
/** The longest time for which GitHub accepts what an App has signed is ten minutes. */
const SIGNED_SECONDS = 540;
/** The clocks of GitHub and of this machine may differ by as much. */
const DRIFT_SECONDS = 60;
const KEY_LETTERS = 20;

/** Tokens that GitHub has issued. If one was not stored, nobody has it, and it ends within an hour. */
const tokens = new MountRecords<{ readonly token: string }>(kinds.token);

/** The data of a lease: where its token is stored. */
interface TokenLease {
  readonly key: string;
}

/** Revokes the token with the lease, before GitHub ends it. */
export function tokenLease(parts: GithubParts): LeaseKind {
  return {
    server: () => 'github',
    needs: [kinds.config, kinds.token],
    async revoke(c, { data }) {
      const { mount } = c;
      const { stored, config } = await c.transact((storage) => ({
        stored: tokens.read({ storage, mount }, (data as TokenLease).key),
        config: requireConfig({ storage, mount }),
      }));
      if (stored === undefined) return;
      const request = {
        method: 'DELETE',
        url: `${addressOf(config)}/installation/token`,
        headers: { authorization: `Bearer ${stored.token}` },
        // It has ended already.
        accepts: [401],
      } as const;
      const what = 'Cannot revoke the token';
      await apiOf(parts, config).ask(what, request, AbortSignal.timeout(LIMIT_MS));
    },
    forgotten: (storage, mount, { data }) =>
      tokens.delete({ storage, mount }, (data as TokenLease).key),
  };
}

export function issueToken(parts: GithubParts): Operation {
  return defineOperation({
    name: 'github.issue',
    summary: 'Issues a token for repositories on GitHub, which lasts an hour',
    pathTemplate: '{mount}/creds/{name}',
    capability: 'read',
    engine: 'github',
    makesNew: true,
    addsData: true,
    request: { mount: mountField, name: roleField },
    response: {
      revision,
      ...leaseAnswer,
      token: { type: 'string', sensitive: true, about: 'The token' },
      expiresAtMs: { type: 'uint64', httpName: 'expires_at', about: 'When GitHub ends it' },
    },
    run: {
      kind: 'procedure',
      async handle(c, { name }) {
        const { mount } = c;
        const { result: found } = await c.transact((storage) => ({
          role: roles.read({ storage, mount }, name),
          config: requireConfig({ storage, mount }),
        }));
        const { role, config } = found;
        if (role === undefined) throw invalidRequest(`There is no role ${JSON.stringify(name)}`);
        const installation = role.installationId || config.installationId;
        if (installation === 0)
          throw invalidRequest('Set installation_id in the configuration or in the role');
        const data: TokenLease = { key: randomLetters(c.random, KEY_LETTERS) };
        const grant = {
          kind: 'token',
          path: `creds/${name}`,
          data,
          ttlMs: LIFE_MS,
          maxTtlMs: LIFE_MS,
          renewable: false,
        };
        const { repositories, permissions } = role;
        const request = {
          method: 'POST',
          url: `${addressOf(config)}/app/installations/${installation}/access_tokens`,
          headers: { authorization: `Bearer ${signedBy(config, c.nowMs)}` },
          json: {
            ...(repositories.length === 0 ? {} : { repositories }),
            ...(Object.keys(permissions).length === 0 ? {} : { permissions }),
          },
        } as const;
        return await issueLease(c, grant, async (_, signal) => {
          const what = 'Cannot issue a token';
          const { answer } = await apiOf(parts, config).ask(what, request, signal);
          const { token, expires_at: end } = answer;
          if (typeof token !== 'string' || token === '')
            throw serverUnreachable(what, 'the answer of GitHub has none');
          await c.transact((storage) => tokens.write({ storage, mount }, [data.key], { token }));
          return { token, expiresAtMs: Date.parse(String(end)) || c.nowMs + LIFE_MS };
        });
      },
    },
  });
}

function signedBy({ appId, privateKey }: GithubConfig, nowMs: number): string {
  const now = Math.floor(nowMs / 1000);
  const claims = { iss: appId, iat: now - DRIFT_SECONDS, exp: now + SIGNED_SECONDS };
  return signedClaims(privateKey, claims);
}

function addressOf({ baseUrl }: GithubConfig): string {
  return (baseUrl || 'https://api.github.com').replace(/\/+$/, '');
}

function apiOf({ clock, outside }: GithubParts, { isOutsideOnly }: GithubConfig): RestApi {
  return new RestApi({
    service: 'GitHub',
    clock,
    reach: isOutsideOnly ? outside : undefined,
    hints: {
      401: 'app_id and private_key are not those of one App, or the clock of this machine is wrong',
      403: 'the installation is suspended',
      404: 'the App has no such installation',
      422: 'the installation lacks a repository or permission that the role names',
    },
  });
}
