import {
  authResponse,
  defineOperation,
  grantRule,
  type Operation,
  type Plugin,
  type ProofContext,
  type TokenGrant,
  wrongCredentials,
} from '../../../vault/index.ts';
import { grantKind, mappingKind } from '../login-records.ts';
import { mountField } from '../names.ts';
import { requireSamePolicies } from '../renewal.ts';
import { grantOf } from '../token-settings.ts';
import { configOperations, kinds, loginConfig, serverOf } from './config.ts';
import { GithubApi } from './github-api.ts';
import { EVERYBODY, mappedPolicies, mappingOperations } from './mappings.ts';

/**
 * Logs members of an organization on GitHub in with a personal access token. The engine for GitHub has the same type, so
 * the operations of both have different names.
 */
export function github(): Plugin {
  return {
    kind: 'auth',
    type: 'github',
    about: 'Logs members of an organization on GitHub in with a personal access token.',
    forms: {
      configureLogin: {
        title: 'Configuration',
        common: ['organization', 'tokenPolicies', 'tokenTtlMs'],
      },
    },
    operations: [login(), ...configOperations(), ...mappingOperations()],
    errors: {
      'github.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'github.unavailable': { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
    },
    records: {
      config: {
        ...grantKind(kinds.config),
        inRestore: {
          revocation: { ...grantRule(['login configuration', 'config']), appliesTo: () => 'yes' },
        },
      },
      team: mappingKind(kinds.team, ['team', 'map/teams/{name}'], (name) =>
        name === EVERYBODY ? 'yes' : 'maybe',
      ),
      user: mappingKind(kinds.user, ['user', 'map/users/{name}'], (name, user) =>
        name === EVERYBODY || name === user.toLowerCase() ? 'yes' : 'no',
      ),
    },
  };
}

function login(): Operation {
  return defineOperation({
    name: 'github.login',
    summary: 'Exchanges a personal access token of GitHub for a token',
    pathTemplate: 'auth/{mount}/login',
    capability: 'update',
    auth: 'github',
    request: {
      mount: mountField,
      token: { type: 'string', sensitive: true, max: 1024, about: 'The personal access token' },
    },
    response: authResponse,
    run: {
      kind: 'login',
      onAnyNode: 'in-outage',
      async prove(c, { token }) {
        const grant = await grantFor(c, token.trim());
        return (login) => login.issueToken(grant);
      },
      async renew(c, { meta, subject, policies }) {
        const grant = await grantFor(c, subject);
        if (grant.alias.name !== meta['username'])
          throw wrongCredentials(
            'Cannot renew the token, because the GitHub user was renamed: log in again',
          );
        requireSamePolicies({ tokenPolicies: grant.policies }, policies);
        return grant;
      },
    },
  });
}

/** Asks GitHub whose token this is. @throws StrongroomError `auth.wrong-credentials`, `github.unavailable` */
async function grantFor(c: ProofContext, token: string) {
  const config = loginConfig.read(c);
  if (config === undefined) throw wrongCredentials('The auth method is not configured');
  if (!/^[\x21-\x7e]+$/.test(token)) throw wrongCredentials('No token of GitHub was sent');
  const api = new GithubApi(c, serverOf(config, c.mount.egress), token);
  const member = await api.member({ id: config.organizationId, login: config.organization });
  const policies = [...new Set([...config.tokenPolicies, ...mappedPolicies(c, member)])];
  return {
    ...grantOf(config),
    policies,
    meta: { username: member.login, org: member.organization },
    displayName: `github-${member.login}`,
    // Each renewal asks GitHub again, which needs the token.
    subject: token,
    alias: { name: member.login },
    groups: member.teams,
  } satisfies TokenGrant;
}
