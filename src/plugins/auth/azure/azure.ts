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
import type { Caller } from './caller.ts';
import { type AzureConfig, azureConfig, configOperations, kinds } from './config.ts';
import { roleOperations, roles } from './roles.ts';
import { TenantKeys } from './tenant-keys.ts';

/** Logs in managed identities and other service principals of Azure, with a token that is issued for the vault. */
export function azure(): Plugin {
  return {
    kind: 'auth',
    type: 'azure',
    about: 'Logs programs in with their managed identity or application in Azure.',
    forms: {
      putRole: {
        common: [
          'boundServicePrincipalIds',
          'boundSubscriptionIds',
          'boundResourceGroups',
          'tokenPolicies',
          'tokenTtlMs',
        ],
      },
    },
    operations: [login(), ...roleOperations(), ...configOperations],
    errors: {
      'azure.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'azure.unavailable': { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
    },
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

const claimed = (about: string) =>
  ({
    type: 'string',
    max: 1024,
    about: `${about}; not needed, because the token contains it`,
  }) as const;

function login(): Operation {
  const tenants = new TenantKeys();
  return defineOperation({
    name: 'azure.login',
    summary: 'Exchanges a token of Microsoft Entra ID for a vault token',
    pathTemplate: 'auth/{mount}/login',
    capability: 'update',
    auth: 'azure',
    request: {
      mount: mountField,
      role: { ...nameField, about: 'The role' },
      jwt: { type: 'string', sensitive: true, max: 32_768, about: 'The access token' },
      subscriptionId: claimed("The subscription of the caller's resource"),
      resourceGroupName: claimed('Its resource group'),
      vmName: claimed('The name of the virtual machine'),
      vmssName: claimed('The name of its scale set'),
      resourceId: claimed('The id of the resource'),
    },
    response: authResponse,
    run: {
      kind: 'login',
      onAnyNode: true,
      findRole: (c, name) => roles.read(c, name),
      async prove(c, request) {
        const name = request.role.toLowerCase();
        const config = configFor(c);
        const role = roleOf(roles, c, name);
        // Imported on demand, so a node starts without the library for signed tokens.
        const { callerOf } = await import('./caller.ts');
        const subject = {
          role: name,
          caller: await callerOf(tenants, c, config, request.jwt.trim()),
        };
        const identity = await identityOf(c, subject);
        return (login) =>
          login.issueToken({
            ...grantOf(role),
            ...identity,
            meta: identity.alias.metadata,
            displayName: `azure-${identity.alias.name}`,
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

function configFor(c: ProofContext): AzureConfig {
  const config = azureConfig.read(c);
  if (config === undefined) throw wrongCredentials('The auth method is not configured yet');
  return config;
}

/** The caller's identity in the vault. @throws StrongroomError `auth.wrong-credentials` if the role doesn't accept them. */
async function identityOf(c: ProofContext, { role: name, caller }: Subject) {
  const role = roleOf(roles, c, name);
  const { admit } = await import('./admission.ts');
  const { azureClient } = await import('./azure-client.ts');
  const { scaleSet } = await admit(role, caller, azureClient(configFor(c), c));
  const { objectId, applicationId, groups = [], resource } = caller;
  const metadata = Object.entries({
    role: name,
    app_id: applicationId,
    subscription_id: resource?.subscription,
    resource_group_name: resource?.group,
    resource_id: resource?.id,
    vm_name: resource?.type.endsWith('/virtualmachines') ? resource.name : undefined,
    vmss_name: scaleSet,
  }).filter((entry): entry is [string, string] => (entry[1] ?? '') !== '');
  return { alias: { name: objectId, metadata: Object.fromEntries(metadata) }, groups };
}
