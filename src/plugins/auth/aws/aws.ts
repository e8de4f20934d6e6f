import { type Clock, systemClock } from '../../../lib/index.ts';
import {
  authResponse,
  defineOperation,
  type Operation,
  type Plugin,
  type ProofContext,
  wrongCredentials,
} from '../../../vault/index.ts';
import { configKind, grantKind, roleOf } from '../login-records.ts';
import { mountField, nameField } from '../names.ts';
import { grantOf } from '../token-settings.ts';
import { accountRoleOperations, accountRoles } from './account-roles.ts';
import { callerOf } from './caller.ts';
import { callerRequest } from './caller-request.ts';
import {
  type ClientConfig,
  clientConfig,
  clientOperations,
  kinds,
  reachOf,
  retriesOf,
} from './client-config.ts';
import { lookUp } from './iam.ts';
import { aliasOf, identityConfig, identityOperations } from './identity-config.ts';
import { type Caller, isBound, needsPath } from './principal.ts';
import { type AwsRole, boundOf, roleIdsImporter, roleOperations, roles } from './roles.ts';
import { OwnKey } from './rotate-root.ts';
import { sentHeaders } from './sent-headers.ts';
import { testOperation } from './test-operation.ts';

/** Logs in roles and users of AWS, with a request that they sign and STS verifies. */
export function aws(clock: Clock = systemClock): Plugin {
  const ownKey = new OwnKey(clock);
  return {
    kind: 'auth',
    type: 'aws',
    about: 'Logs programs in with their role or user in AWS.',
    forms: {
      putRole: { common: ['boundIamPrincipalArn', 'tokenPolicies', 'tokenTtlMs'] },
      configureIdentity: { title: 'Aliases' },
    },
    actions: ['rotateRoot', 'test'],
    operations: [
      login(),
      ...roleOperations(),
      ...clientOperations,
      ...identityOperations,
      ...accountRoleOperations(),
      ownKey.operation(),
      testOperation(),
    ],
    errors: {
      'aws.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'aws.unavailable': { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
    },
    importers: { roleIds: roleIdsImporter },
    records: {
      client: { number: kinds.client, inRestore: ownKey.clientInRestore(), exportedTo: 'all' },
      role: grantKind(kinds.role),
      identity: configKind(kinds.identity, ['identity configuration', 'config/identity']),
      account: configKind(kinds.account, ['AWS account', 'config/sts/{name}']),
      key: ownKey.records(),
    },
  };
}

/** The caller's data for the check at each renewal, when the credentials of the login have expired. */
interface Subject {
  readonly role: string;
  readonly caller: Caller;
  readonly fullArn?: string | undefined;
}

function login(): Operation {
  return defineOperation({
    name: 'aws.login',
    summary: 'Exchanges a signed request to STS (GetCallerIdentity) for a vault token',
    pathTemplate: 'auth/{mount}/login',
    capability: 'update',
    auth: 'aws',
    request: {
      mount: mountField,
      role: {
        ...nameField,
        about: 'The role; "": the one named like the caller\'s role or user in AWS',
      },
      iamHttpRequestMethod: { type: 'string', max: 16, about: 'The method of the request: "POST"' },
      iamRequestUrl: { type: 'bytes', max: 2048, about: 'Its URL, which the vault never calls' },
      iamRequestBody: { type: 'bytes', max: 256, about: 'Its body', sensitive: true },
      iamRequestHeaders: {
        type: 'string',
        max: 32_768,
        sensitive: true,
        fromHttp: sentHeaders,
        about: 'Its headers as a JSON object',
      },
    },
    response: authResponse,
    run: {
      kind: 'login',
      onAnyNode: true,
      findRole: (c, name) => roles.read(c, name),
      async prove(c, input) {
        // Fails early for an unknown role, which saves a request to AWS.
        if (input.role !== '') roleOf(roles, c, input.role);
        const config = clientConfig.current(c);
        const request = callerRequest(config, input, c.nowMs);
        const caller = await callerOf(request, {
          ...c,
          reach: reachOf(c.mount.egress, config),
          retries: retriesOf(config),
        });
        const name = (input.role || caller.name).toLowerCase();
        const role = roleOf(roles, c, name);
        const fullArn = await requireBound(c, config, role, caller);
        const alias = aliasOf(identityConfig.current(c), caller, role.roleId);
        const subject: Subject = { role: name, caller, fullArn };
        return (login) =>
          login.issueToken({
            ...grantOf(role),
            role: name,
            meta: { ...alias.metadata, role_id: role.roleId },
            displayName: `aws-${caller.name}`,
            subject: JSON.stringify(subject),
            alias,
          });
      },
      async renew(c, token) {
        const { role, caller, fullArn } = JSON.parse(token.subject) as Subject;
        // The caller's path is unknown if the token was imported, or if its login didn't need it.
        if (fullArn === undefined)
          await requireBound(c, clientConfig.current(c), roleOf(roles, c, role), caller);
        else if (!isBound(boundOf(roleOf(roles, c, role)), caller, fullArn)) throw notBound();
        return grantOf(roleOf(roles, c, role));
      },
    },
  });
}

/**
 * Checks that a role accepts the caller.
 * @returns the ARN of the caller's role with its path, if it had to be looked up.
 * @throws StrongroomError `auth.wrong-credentials`, `aws.unavailable`
 */
async function requireBound(
  c: ProofContext,
  config: ClientConfig,
  role: AwsRole,
  caller: Caller,
): Promise<string | undefined> {
  const bound = boundOf(role);
  if (isBound(bound, caller)) return undefined;
  if (!needsPath(bound, caller)) throw notBound();
  const found = await lookUp(config, caller, accountRoles.read(c, caller.account), {
    ...c,
    reach: reachOf(c.mount.egress, config),
  });
  if (found.kind === 'failed')
    throw wrongCredentials(
      `The role is bound to a path, and the caller's path is unknown: ${found.why}`,
    );
  if (found.uniqueId !== caller.uniqueId || !isBound(bound, caller, found.arn)) throw notBound();
  return found.arn;
}

function notBound() {
  return wrongCredentials('The caller is not in bound_iam_principal_arn');
}
