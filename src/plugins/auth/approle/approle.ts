import {
  defineOperation,
  type Endings,
  grantRule,
  type MountRef,
  type Operation,
  type Plugin,
  type StorageView,
  spendableRule,
  wrongCredentials,
} from '../../../vault/index.ts';
import { isWithin } from '../bound-addresses.ts';
import { grantOf, policiesOf } from '../token-settings.ts';
import { secretIdImporter } from './importers.ts';
import * as messages from './messages.ts';
import {
  accessors,
  dropSecretId,
  hashOf,
  kinds,
  roleIdIndex,
  roles,
  type SecretId,
  secretIds,
  writeSecretId,
} from './records.ts';
import { roleFieldOperations } from './role-fields.ts';
import { dropSecretIds, roleOperations } from './roles.ts';
import { secretIdOperations } from './secret-ids.ts';

/** Secret ids that expire soon, so that somebody can create new ones in time. */
const endingSecretIds: Endings = async function* ({ storage, mount, nowMs, signal }, untilMs) {
  for await (const [stored, [role = '']] of secretIds.walk({ storage, mount })) {
    signal.throwIfAborted();
    const { accessor, createdAtMs, expiresAtMs, metadata } = stored;
    if (expiresAtMs <= nowMs || expiresAtMs > untilMs) continue;
    const at = `${mount.path}/role/${role}/secret-id`;
    yield {
      kind: 'secret-id',
      path: at,
      seenBy: { path: at, capability: 'list' },
      name: `role ${role}, accessor ${accessor}`,
      owner: metadata['owner'] ?? '',
      createdAtMs,
      endsAtMs: expiresAtMs,
    };
  }
};

/** Logs programs in with a role id from their configuration and a secret id that is delivered to them. */
export function approle(): Plugin {
  return {
    kind: 'auth',
    type: 'approle',
    about: 'Logs programs in with a role id and a secret id.',
    forms: {
      putRole: { common: ['tokenPolicies', 'tokenTtlMs', 'secretIdTtlMs', 'secretIdNumUses'] },
      getRoleId: { title: 'Show the role ID', of: 'putRole' },
      createSecretId: { title: 'Create a secret ID', of: 'putRole', common: ['ttlMs', 'numUses'] },
    },
    actions: [
      'putRoleId',
      'createSecretId',
      'createCustomSecretId',
      'destroySecretId',
      'destroySecretIdAccessor',
      'tidySecretIds',
    ],
    operations: [login(), ...roleOperations(), ...roleFieldOperations(), ...secretIdOperations()],
    endings: endingSecretIds,
    importers: { secretId: secretIdImporter },
    errors: { 'approle.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    records: {
      role: {
        number: kinds.role,
        inRestore: {
          revocation: grantRule<{ readonly roleId: string }>(
            ['role', 'role/{name}'],
            ({ roleId }) => [{ kind: kinds.roleId, path: [roleId] }],
          ),
        },
        exportedTo: 'all',
        policiesOf,
        droppedDamaged: dropSecretIds,
      },
      roleId: { number: kinds.roleId, inRestore: { partOf: kinds.role }, exportedTo: 'all' },
      importedKey: {
        number: kinds.importedKey,
        inRestore: { partOf: kinds.role },
        exportedTo: 'all',
      },
      secretId: {
        number: kinds.secretId,
        items: [{ sort: 'credential', label: ['secret id of the role', 'role/{first}'] }],
        afterLeak: { plural: 'secret ids', path: 'role' },
        endsWithMaker: true,
        inRestore: {
          revocation: spendableRule(['secret id of the role', 'role/{first}'], (_, __, value) =>
            isUnlimited(secretIds.decode(value)),
          ),
        },
        async ended(c, path) {
          const [role = '', hash = ''] = path;
          await c.transact((storage) => {
            const stored = secretIds.read({ storage, mount: c.mount }, role, hash);
            if (stored !== undefined)
              dropSecretId({ storage, mount: c.mount }, [role, hash], stored);
          });
        },
      },
      accessor: {
        number: kinds.accessor,
        afterLeak: 'index',
        exportedTo: 'all',
        inRestore: {
          revocation: spendableRule(
            ['accessor of a secret id of the role', 'role/{first}'],
            ({ storage, mount }, [role = ''], value) => {
              const { hash } = accessors.decode(value);
              const stored = secretIds.read({ storage, mount }, role, hash);
              return stored !== undefined && isUnlimited(stored);
            },
          ),
        },
      },
    },
  };
}

/** Whether a secret id has unlimited uses. Only those survive a restore, which would bring back used logins. */
function isUnlimited({ usesLeft }: SecretId): boolean {
  return usesLeft === 0;
}

function login(): Operation {
  return defineOperation({
    name: 'approle.login',
    summary: 'Exchanges a role id and a secret id for a token',
    pathTemplate: 'auth/{mount}/login',
    capability: 'update',
    auth: 'approle',
    request: messages.loginRequest,
    response: messages.authResponse,
    roleOf: (storage, mount, { roleId }) => nameOfRole(storage, mount, roleId),
    sharedName: ({ roleId }) => roleId.trim(),
    run: {
      kind: 'login',
      onAnyNode: true,
      findRole(c, name) {
        const role = roles.read(c, name);
        const isCounted = role?.bindSecretId === true && role.secretIdNumUses > 0;
        return isCounted ? { ...role, needsLeader: 'its secret ids have limited uses' } : role;
      },
      handle(c, request) {
        const { storage, mount, nowMs, remoteAddress } = c;
        const name = nameOfRole(storage, mount, request.roleId);
        const role = name === undefined ? undefined : roles.read(c, name);
        // The id of a damaged role stays in the index, and must not lead to a new role of that name.
        if (name === undefined || role?.roleId !== request.roleId.trim())
          throw wrongCredentials('No role has this role id');
        if (!isWithin(role.secretIdBoundCidrs, remoteAddress))
          throw wrongCredentials('The address is not in secret_id_bound_cidrs of the role');
        let metadata: Readonly<Record<string, string>> = {};
        let boundCidrs = role.tokenBoundCidrs ?? [];
        let madeBy: string | undefined;
        if (role.bindSecretId) {
          const at = [name, hashOf(storage, mount, name, request.secretId.trim())] as const;
          const stored = secretIds.read({ storage, mount }, ...at);
          // Expired secret ids are rejected even if they have not been deleted yet.
          if (stored === undefined)
            throw wrongCredentials(
              'The role has no such secret id: it was used up, destroyed or deleted after its expiry, or never existed',
            );
          if (stored.expiresAtMs !== 0 && stored.expiresAtMs <= nowMs)
            throw wrongCredentials('The secret id has expired');
          if (!isWithin(stored.cidrList, remoteAddress))
            throw wrongCredentials('The address is not in cidr_list of the secret id');
          if (stored.usesLeft === 1) dropSecretId({ storage, mount }, at, stored);
          else if (stored.usesLeft > 1)
            writeSecretId({ storage, mount }, at, {
              ...stored,
              usesLeft: stored.usesLeft - 1,
              updatedAtMs: nowMs,
            });
          metadata = stored.metadata;
          madeBy = stored.madeBy;
          if ((stored.tokenBoundCidrs ?? []).length > 0) boundCidrs = stored.tokenBoundCidrs ?? [];
        }
        const meta = { ...metadata, role_name: name };
        // The metadata of secret ids differs between logins, so the alias only gets the name of the role.
        const alias = { name: role.roleId, metadata: { role_name: name } };
        const grant = {
          ...grantOf(role),
          boundCidrs,
          // Without a secret id, only the networks restrict who can log in.
          isIssuedAnywhere:
            role.bindSecretId &&
            boundCidrs.length > 0 &&
            (role.bindLoginToTokenCidrs ?? c.mount.hasRolesOf020) !== true,
          ...(Object.keys(metadata).length === 0 ? {} : { aliasMetadata: metadata }),
          ...(madeBy === undefined ? {} : { credentialMadeBy: madeBy }),
        };
        return c.issueToken({ ...grant, meta, displayName: 'approle', alias });
      },
      renew(c, { meta }) {
        const role = roles.read(c, meta['role_name'] ?? '');
        if (role === undefined) throw wrongCredentials('The role was deleted');
        return grantOf(role);
      },
    },
  });
}

function nameOfRole(
  storage: Pick<StorageView, 'get'>,
  mount: MountRef,
  roleId: string,
): string | undefined {
  return roleIdIndex.read({ storage, mount }, roleId.trim() || '-')?.name;
}
