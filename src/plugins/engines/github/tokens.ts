import { type Clock, invalidRequest, randomLetters, signedClaims } from '../../../lib/index.ts';
import {
  defineOperation,
  type Egress,
  issueLease,
  leaseResponse,
  MountRecords,
  type Operation,
  revision,
} from '../../../vault/index.ts';
import {
  type Accepted,
  RestApi,
  requireGone,
  serverUnreachable,
} from '../../account-rotation/index.ts';
import { issueForRole } from '../common-fields.ts';
import { type TypedLeaseKind } from '../typed-lease-kind.ts';
import { type GithubConfig, kinds, requireConfig } from './config.ts';
import { roles } from './roles.ts';

export interface GithubDeps {
  readonly clock: Clock;
}

const TIMEOUT_MS = 20_000;
/** GitHub ends tokens after an hour. */
const LIFE_MS = 3_600_000;
/** The lifetime of the JWT with which the App logs in. GitHub accepts at most ten minutes. */
const SIGNED_SECONDS = 540;
/** The allowed difference between the clocks of GitHub and of this machine. */
const DRIFT_SECONDS = 60;
const KEY_LENGTH = 20;

/** The GitHub tokens of leases. A token that could not be stored was never returned, and expires in an hour. */
const tokens = new MountRecords<{ readonly token: string }>(kinds.token);

/** GitHub's error for a token that has expired or was revoked. A 401 alone may also come from a proxy. */
const isUnknownToken: Accepted = (status, { message }) =>
  status === 401 && message === 'Bad credentials';

/** The data of a lease: where its token is stored. */
interface TokenLease {
  readonly key: string;
}

/** The lease of a GitHub token. Revoking it revokes the token before GitHub would expire it. */
export function tokenLease(deps: GithubDeps): TypedLeaseKind<TokenLease> {
  return {
    server: () => 'github',
    expiresByItself: 'installation tokens',
    needs: [kinds.config, kinds.token],
    async revoke(c, { data }) {
      const { mount } = c;
      const { stored, config } = await c.transact((storage) => ({
        stored: tokens.read({ storage, mount }, data.key),
        config: requireConfig({ storage, mount }),
      }));
      if (stored === undefined) return;
      const what = 'Cannot revoke the token';
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const isValid = async (method: 'GET' | 'DELETE', path: string) => {
        const headers = { authorization: `Bearer ${stored.token}` };
        const url = `${addressOf(config)}/installation/${path}`;
        const request = { method, url, headers, accepts: isUnknownToken };
        return (
          (await apiOf(deps, c.mount.egress, config).send(what, request, signal)).status !== 401
        );
      };
      if (await isValid('DELETE', 'token'))
        await requireGone(what, () => isValid('GET', 'repositories?per_page=1'), {
          clock: deps.clock,
          signal,
        });
    },
    forgotten: (storage, mount, { data }) => tokens.delete({ storage, mount }, data.key),
  };
}

export function issueToken(deps: GithubDeps): Operation {
  return defineOperation({
    name: 'github.issue',
    summary: 'Issues a token for repositories on GitHub, which expires after an hour',
    ...issueForRole,
    engine: 'github',
    response: {
      revision,
      ...leaseResponse,
      token: { type: 'string', sensitive: true, about: 'The token' },
      expiresAtMs: { type: 'uint64', httpName: 'expires_at', about: 'When it expires at GitHub' },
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
        const data: TokenLease = { key: randomLetters(c.random, KEY_LENGTH) };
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
          const { answer } = await apiOf(deps, c.mount.egress, config).send(what, request, signal);
          const { token, expires_at: end } = answer;
          if (typeof token !== 'string' || token === '')
            throw serverUnreachable(what, "GitHub's response contains no token");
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

function apiOf({ clock }: GithubDeps, egress: Egress, config: GithubConfig): RestApi {
  return new RestApi({
    service: 'GitHub',
    clock,
    reach: egress.reach(config, [config.baseUrl]),
    hints: {
      401: 'app_id and private_key do not belong to the same App, or the clock of this machine is wrong',
      403: 'the installation is suspended',
      404: 'the App has no such installation',
      422: 'the installation lacks a repository or permission that the role names',
    },
  });
}
