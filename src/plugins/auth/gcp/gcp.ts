import {
  authResponse,
  defineOperation,
  type Operation,
  type Plugin,
  type ProofContext,
  wrongCredentials,
} from '../../../vault/index.ts';
import { KeyRing } from '../jwt/keys.ts';
import { configKind, grantKind, roleOf } from '../login-records.ts';
import { mountField, nameField } from '../names.ts';
import { grantOf } from '../token-settings.ts';
import type { Admitted } from './admission.ts';
import type { Caller } from './caller.ts';
import { configOperations, type GcpConfig, gcpConfig, kinds } from './config.ts';
import { type GcpRole, roleIdsImporter, roleOperations, roles } from './roles.ts';

/** Logs in service accounts and instances of Google Cloud, with tokens that Google or they themselves have signed. */
export function gcp(): Plugin {
  return {
    kind: 'auth',
    type: 'gcp',
    about: 'Logs programs in with their service account or instance in Google Cloud.',
    forms: {
      putRole: {
        common: [
          {
            name: 'type',
            options: { iam: 'Service accounts', gce: 'Instances of Compute Engine' },
          },
          'boundServiceAccounts',
          'boundProjects',
          'tokenPolicies',
          'tokenTtlMs',
        ],
      },
    },
    operations: [login(), ...roleOperations(), ...configOperations],
    errors: {
      'gcp.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'gcp.unavailable': { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
    },
    importers: { roleIds: roleIdsImporter },
    records: {
      config: configKind(kinds.config),
      role: grantKind(kinds.role),
    },
  };
}

/** The caller's data for the check at each renewal, when the credentials of the login have expired. */
interface Subject {
  readonly role: string;
  readonly caller: Caller;
}

function login(): Operation {
  // Self-signed tokens have separate keys for each account, and these must not push Google's out of the cache.
  const rings = { google: new KeyRing(), accounts: new KeyRing() };
  return defineOperation({
    name: 'gcp.login',
    summary: 'Exchanges a signed token of Google, or of a service account, for a vault token',
    pathTemplate: 'auth/{mount}/login',
    capability: 'update',
    auth: 'gcp',
    request: {
      mount: mountField,
      role: { ...nameField, about: 'The role' },
      jwt: { type: 'string', sensitive: true, max: 16_384, about: 'The signed token' },
    },
    response: authResponse,
    run: {
      kind: 'login',
      onAnyNode: true,
      findRole: (c, name) => roles.read(c, name),
      async prove(c, request) {
        const name = request.role.toLowerCase();
        const role = roleOf(roles, c, name);
        const config = gcpConfig.current(c);
        // Imported on demand, so a node starts without the library for signed tokens.
        const { callerOf } = await import('./caller.ts');
        const selfSignedMsMax = role.maxJwtExpMs;
        const options = { config, role: name, jwt: request.jwt.trim(), selfSignedMsMax };
        const caller = await callerOf(rings, c, options);
        const { uniqueId, ...identity } = await identityOf(c, { role: name, caller });
        // An account that is created again has another id.
        const subject: Subject = { role: name, caller: { ...caller, uniqueId } };
        return (login) =>
          login.issueToken({
            ...grantOf(role),
            ...identity,
            meta: identity.alias.metadata,
            subject: JSON.stringify(subject),
          });
      },
      async renew(c, token) {
        const subject = JSON.parse(token.subject) as Subject;
        return { ...grantOf(roleOf(roles, c, subject.role)), ...(await identityOf(c, subject)) };
      },
    },
  });
}

/** The caller's identity in the vault. @throws StrongroomError `auth.wrong-credentials` if the role doesn't accept them. */
async function identityOf(c: ProofContext, { role: name, caller }: Subject) {
  const role = roleOf(roles, c, name);
  const config = gcpConfig.current(c);
  const { admit } = await import('./admission.ts');
  const { googleClient } = await import('./google-client.ts');
  const found = await admit(role, caller, googleClient(config, c));
  return {
    uniqueId: found.uniqueId,
    displayName: `gcp-${found.instance?.name || found.email || found.uniqueId}`,
    alias: { name: aliasOf(config, role, found), metadata: metadataOf(config, name, role, found) },
    groups: found.groups,
  };
}

function aliasOf(
  { iamAlias, gceAlias }: GcpConfig,
  { type, roleId }: GcpRole,
  { uniqueId, instance }: Admitted,
): string {
  if ((type === 'gce' ? gceAlias : iamAlias) === 'role_id') return roleId;
  const own = type === 'gce' ? instance && `gce-${instance.id}` : uniqueId;
  if (own !== undefined) return own;
  throw wrongCredentials(
    "The unique id of the service account is unknown, which iam_alias needs: set credentials in the method's configuration",
  );
}

function metadataOf(
  { iamMetadata, gceMetadata }: GcpConfig,
  name: string,
  { type }: GcpRole,
  { email, uniqueId, projectId, instance }: Admitted,
): Readonly<Record<string, string>> {
  const names = type === 'gce' ? gceMetadata : iamMetadata;
  const all = Object.entries({
    role: name,
    service_account_id: uniqueId,
    service_account_email: email,
    project_id: projectId,
    project_number: instance?.projectNumber,
    zone: instance?.zone,
    instance_id: instance?.id,
    instance_name: instance?.name,
    instance_creation_timestamp: instance?.createdAt,
  });
  const chosen = all.filter(([one, value]) => names.includes(one) && value !== undefined);
  return Object.fromEntries(chosen) as Record<string, string>;
}
