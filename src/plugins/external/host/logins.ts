import { addressOfPeer, isLike, StrongroomError } from '../../../lib/index.ts';
import {
  areLoginsClosed,
  checkNetworks,
  type IssuedToken,
  type MountRef,
  type ProofContext,
  pluginError,
  type TokenGrant,
  wrongCredentials,
} from '../../../vault/index.ts';
import type { LoginResponse, OpenRequest } from '../mount-messages.ts';
import { isBusy, isOfPlugin, isOutage } from '../plugin-failure.ts';
import {
  type Backend,
  type MountHost,
  type Response,
  requirePlain,
  unsupported,
} from './backend.ts';
import { openRequestOf } from './plugin-request.ts';
import { instantOf, msOf } from './wire.ts';

/** The SDK's types of tokens, by their numbers. */
const TOKEN_TYPES = ['', 'service', 'batch', 'default-service', 'default-batch'];
const SUBJECT_BYTES_MAX = 65_536;
const GROUPS_MAX = 1024;

type Login = NonNullable<Response['login']>;

/** What a token stores for its renewals. */
interface Subject {
  readonly path: string;
  readonly login: Login;
}

/** Lets external auth methods check logins. The plug-in only describes a token, within what its mount allows. */
export class Logins {
  readonly #host: MountHost;

  constructor(host: MountHost) {
    this.#host = host;
  }

  async prove(c: ProofContext, sent: OpenRequest) {
    const request = openRequestOf(sent, c.remoteAddress);
    const response = await this.#ask(c, (backend) => {
      if (!backend.isOpen(request.path))
        throw wrongCredentials('The plug-in serves this path only with a token');
      return backend.handle({ ...request, peer: peerOf(c) });
    });
    requirePlain(response);
    const { login, json: data = '', warnings = [] } = response ?? {};
    const grant = login && grantOf(c.mount, request.path, login);
    return (context: { issueToken(grant: TokenGrant): LoginResponse }): LoginResponse => {
      const token = grant && context.issueToken(grant);
      return { ...token, data, warnings: [...warnings, ...(token?.warnings ?? [])] };
    };
  }

  async renew(c: ProofContext, { subject, policies, createdAtMs }: IssuedToken) {
    if (subject === '') throw wrongCredentials('The token has no login that could be checked');
    const { path, login } = JSON.parse(subject) as Subject;
    if (login.lifetime?.isRenewable !== true)
      throw wrongCredentials('The plug-in issued the token as not renewable');
    if (refusedPolicy(c.mount, policies) !== undefined)
      throw wrongCredentials(
        'allowed_policies of the mount no longer has the policies of the token',
      );
    const response = await this.#ask(c, (backend) =>
      backend.handle({
        operation: 'renew',
        path,
        peer: peerOf(c),
        login: {
          ...(login as object),
          policies: [...policies],
          tokenPolicies: [...policies],
          lifetime: { ...login.lifetime, issued: instantOf(createdAtMs) },
        },
      }),
    );
    if (response?.login === undefined) throw wrongCredentials('The plug-in refused the renewal');
    // As in Vault, a plug-in that names no groups has not looked them up again.
    const groups = groupsOf(response.login);
    const alias = aliasOf(login);
    const { internalJson, metadata } = response.login;
    const nextSubject = subjectOf(path, { ...login, internalJson, metadata });
    const grant = { policies, nextSubject, ...lifeOf(response.login) };
    return alias === undefined || groups.length === 0 ? grant : { ...grant, alias, groups };
  }

  /** Hides why the plug-in refuses a login, like every auth method. */
  async #ask<T>(c: ProofContext, work: (backend: Backend) => Promise<T>): Promise<T> {
    if (areLoginsClosed(c.storage, c.mount))
      throw wrongCredentials('The auth method was not imported completely');
    try {
      return await this.#host.withMount(c.mount, c.signal, work);
    } catch (error) {
      if (isBusy(error))
        throw pluginError(error.code, 'The auth method is busy; retry later', {
          details: error.details,
        });
      if (isOfPlugin(error))
        throw wrongCredentials(
          'The plug-in refused; with plugins.log, the log of the leader says why',
        );
      // These don't count as failed logins.
      if (isOutage(error))
        throw new StrongroomError('account.server-unreachable', 'The auth method does not respond');
      throw error;
    }
  }
}

/** @throws StrongroomError `plugin.denied`, `plugin.failed` */
function grantOf(mount: MountRef, path: string, login: Login): TokenGrant {
  const policies = [...login.policies, ...login.tokenPolicies]
    .map((name) => name.trim().toLowerCase())
    .filter((name) => name !== '');
  const refused = refusedPolicy(mount, policies);
  if (refused !== undefined)
    throw pluginError(
      'plugin.denied',
      `Cannot log in: the plug-in grants the policy ${JSON.stringify(refused.slice(0, 128))}, which the mount's option allowed_policies does not list`,
    );
  if (login.uses < 0 || login.uses > 0xff_ff_ff_ff) throw unsupported('an invalid number of uses');
  const alias = aliasOf(login);
  const name = mount.path.slice('auth/'.length).replaceAll('/', '-');
  return {
    policies,
    ...lifeOf(login),
    numUses: login.uses,
    boundCidrs: checkNetworks(login.networks),
    noDefaultPolicy: login.noDefaultPolicy,
    type: TOKEN_TYPES[login.tokenType] ?? '',
    meta: login.metadata,
    displayName: `${name}-${login.displayName}`.replace(/-$/, '').slice(0, 256),
    subject: subjectOf(path, login),
    ...(alias && { alias, groups: groupsOf(login) }),
  };
}

/** @throws StrongroomError `plugin.failed` */
function subjectOf(path: string, login: Login): string {
  // Groups aren't stored, because a renewal would bring back those that the person has left.
  const subject = JSON.stringify({ path, login: { ...login, groups: [] } } satisfies Subject);
  if (subject.length > SUBJECT_BYTES_MAX || login.groups.length > GROUPS_MAX)
    throw unsupported('a very long login');
  return subject;
}

/** The first policy that the mount may not grant. Without the option `allowed_policies`, it may grant only `default`. */
function refusedPolicy({ options }: MountRef, policies: readonly string[]): string | undefined {
  const allowed = `default,${options['allowed_policies'] ?? ''}`.toLowerCase().split(',');
  return policies.find((name) => !allowed.some((pattern) => isLike(pattern.trim(), name)));
}

function peerOf({ remoteAddress, clientCertificates }: ProofContext) {
  const certificates = clientCertificates.map((value) => ({ value }));
  return { address: addressOfPeer(remoteAddress), tls: { chain: { certificates } } };
}

function aliasOf({ alias }: Login): TokenGrant['alias'] {
  return alias?.name ? { name: alias.name, metadata: alias.metadata } : undefined;
}

function groupsOf({ groups }: Login): readonly string[] {
  return groups.map(({ name }) => name).filter((name) => name !== '');
}

function lifeOf(login: Login) {
  return {
    ttlMs: msOf(login.lifetime?.ttl),
    maxTtlMs: msOf(login.lifetime?.maxTtl),
    explicitMaxTtlMs: msOf(login.explicitMaxTtl),
    periodMs: msOf(login.period),
  };
}
