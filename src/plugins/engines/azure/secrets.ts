import { invalidRequest, randomLetters } from '../../../lib/index.ts';
import {
  defineOperation,
  issueLease,
  type LeaseKind,
  leaseImporter,
  leaseResponse,
  lifeTimes,
  type Operation,
  type ProcedureContext,
  revision,
  type StorageTransaction,
  type UsesMount,
  type WritesMount,
} from '../../../vault/index.ts';
import {
  requireSettled,
  retryUntilKnown,
  serverUnreachable,
  waitForKey,
} from '../../account-rotation/index.ts';
import { issueForRole, slowCloud } from '../common-fields.ts';
import { type TypedLeaseKind } from '../typed-lease-kind.ts';
import { type AzureDeps, AzureDirectory } from './azure-account.ts';
import { kinds, knownAzure, secretIds } from './config.ts';
import {
  makePrincipal,
  type NewPrincipal,
  newPrincipal,
  PREFIX,
  removePrincipal,
} from './principals.ts';
import { type AzureRole, longestOf, roles } from './roles.ts';

const TIMEOUT_MS = 20_000;
const NAME_LENGTH = 24;

/** The data that a lease stores about a secret. The secret's name is chosen before Azure is called. */
interface SecretLease {
  readonly application: string;
  readonly name: string;
  readonly madeAtMs?: number;
}

/** The data that a lease stores about the application that was created for it. */
interface PrincipalLease extends NewPrincipal {
  readonly madeAtMs: number;
}

/** The lease of an Azure secret. Revoking it deletes the secret. */
export function secretLease(deps: AzureDeps): LeaseKind {
  return leaseOf<SecretLease>(
    deps,
    async (directory, { application, name, madeAtMs }, { assigned, signal, nowMs }) => {
      const found =
        assigned === '' ? await directory.secretsNamed(application, name, signal) : [assigned];
      let wasThere = false;
      for (const id of found)
        wasThere = (await directory.removeSecret(application, id, signal)) || wasThere;
      if (!wasThere) requireSettled('Cannot delete the secret', nowMs, madeAtMs);
    },
  );
}

/** The lease of an Azure application. Revoking it deletes the application. */
export function principalLease(deps: AzureDeps): LeaseKind {
  return leaseOf<PrincipalLease>(deps, async (directory, lease, { assigned, signal, nowMs }) => {
    const wasThere = await removePrincipal(directory, lease, assigned, signal);
    if (!wasThere)
      requireSettled(`Cannot delete the application ${lease.name}`, nowMs, lease.madeAtMs);
  });
}

/** The name in an imported lease is Azure's id of the secret or application, because it has no name of ours. */
export function azureImporters(deps: AzureDeps) {
  const dataOf = (c: WritesMount & UsesMount, data: SecretLease | PrincipalLease) => {
    knownAzure(c);
    secretIds.write(c, [data.name], { id: data.name });
    return data;
  };
  return {
    secret: leaseImporter('secret', secretLease(deps), dataOf),
    application: leaseImporter('application', principalLease(deps), dataOf),
  };
}

function leaseOf<Data extends { readonly name: string }>(
  deps: AzureDeps,
  remove: (
    directory: AzureDirectory,
    data: Data,
    c: { readonly assigned: string; readonly signal: AbortSignal; readonly nowMs: number },
  ) => Promise<void>,
): TypedLeaseKind<Data> {
  return {
    server: () => 'azure',
    needs: [kinds.config, kinds.ownSecret, kinds.secret],
    currentLimits(c, [, ...name]) {
      const role = roles.read(c, name.join('/'));
      return role && { ttlMs: role.ttlMs, maxTtlMs: longestOf(role) };
    },
    async revoke({ mount, nowMs, transact }, { data }) {
      const { known, assigned } = await transact((storage) => ({
        known: knownAzure({ storage, mount }),
        assigned: secretIds.read({ storage, mount }, data.name)?.id ?? '',
      }));
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      await remove(new AzureDirectory(deps, known), data, { assigned, signal, nowMs });
    },
    forgotten: (storage, mount, { data }) => secretIds.delete({ storage, mount }, data.name),
  };
}

export function issueSecret(deps: AzureDeps): Operation {
  return defineOperation({
    name: 'azurecredentials.issue',
    summary: 'Issues a secret of an application in Azure, which is deleted with its lease',
    ...issueForRole,
    http: { timeoutMs: slowCloud.requestMs },
    engine: 'azurecredentials',
    response: {
      revision,
      ...leaseResponse,
      clientId: { type: 'string', about: 'The client id of the application' },
      clientSecret: { type: 'string', sensitive: true, about: 'Its new secret' },
    },
    run: {
      kind: 'procedure',
      async handle(c, { name: roleName }) {
        const { mount } = c;
        const { result: found } = await c.transact((storage) => ({
          role: roles.read({ storage, mount }, roleName),
          known: knownAzure({ storage, mount }),
        }));
        const { role, known } = found;
        if (role === undefined) throw invalidRequest(`role '${roleName}' does not exist`);
        const wanted = {
          role,
          path: `creds/${roleName}`,
          directory: new AzureDirectory(deps, known),
        };
        return role.applicationObjectId === ''
          ? await issueApplication(deps, c, wanted)
          : await issueForExisting(deps, c, wanted);
      },
    },
  });
}

interface SecretRequest {
  readonly role: AzureRole;
  readonly path: string;
  readonly directory: AzureDirectory;
}

async function issueForExisting(deps: AzureDeps, c: ProcedureContext, wanted: SecretRequest) {
  const { applicationObjectId: application } = wanted.role;
  const { clientId } = await wanted.directory.describe(
    application,
    AbortSignal.timeout(TIMEOUT_MS),
  );
  const name = `strongroom-${randomLetters(c.random, NAME_LENGTH)}`;
  const data: SecretLease = { application, name, madeAtMs: c.nowMs };
  return await issueLease(c, grantOf(c, 'secret', wanted, data), async (_, signal) =>
    workingSecret(deps, c, wanted, { application, clientId, name }, signal),
  );
}

/** Creates an application for one lease. The lease is stored first, so nothing remains if a step fails. */
async function issueApplication(deps: AzureDeps, c: ProcedureContext, wanted: SecretRequest) {
  const { role, directory } = wanted;
  const name = `${PREFIX}${randomLetters(c.random, NAME_LENGTH)}`;
  const data: PrincipalLease = { ...newPrincipal(role, name, c.random), madeAtMs: c.nowMs };
  return await issueLease(
    c,
    grantOf(c, 'application', wanted, data),
    async ({ id: lease }, signal) => {
      const storeId = (id: string) =>
        c.transact((storage) =>
          secretIds.write({ storage, mount: c.mount }, [name], { id, lease }),
        );
      const at = { clock: deps.clock, signal };
      const { application, clientId } = await makePrincipal(directory, data, role, at, storeId);
      return await workingSecret(deps, c, wanted, { application, clientId, name }, signal);
    },
  );
}

function grantOf(
  { mount }: ProcedureContext,
  kind: string,
  { role, path }: SecretRequest,
  data: { readonly name: string },
) {
  return {
    kind,
    makeMs: slowCloud.makeMs,
    path,
    data,
    ttlMs: role.ttlMs,
    maxTtlMs: longestOf(role),
    noted: (storage: StorageTransaction, { id: lease }: { readonly id: string }) =>
      secretIds.write(
        { storage, mount },
        [data.name],
        kind === 'application' ? { id: '', lease } : { id: '' },
      ),
  };
}

/** Creates a secret, and waits until Azure accepts it. */
async function workingSecret(
  deps: AzureDeps,
  c: ProcedureContext,
  { role, directory }: SecretRequest,
  to: { readonly application: string; readonly clientId: string; readonly name: string },
  signal: AbortSignal,
) {
  const { mount } = c;
  const { application, clientId, name } = to;
  const { maxMs } = lifeTimes(mount.tuning ?? {});
  // The secret gets an end date in Azure, so that it expires even if the vault never revokes it.
  const endsAtMs =
    deps.clock.wallMs() + Math.min(longestOf(role) || maxMs, maxMs) + c.leaseDeferralMsMax(mount);
  const isNew = role.applicationObjectId === '';
  const add = () => directory.addSecret(application, name, endsAtMs, signal);
  const { id, secret } = isNew
    ? await retryUntilKnown(add, ['404'], { clock: deps.clock, signal })
    : await add();
  // The secret's id is only stored for an existing application, because deleting a new application deletes its secrets.
  if (!isNew) await c.transact((storage) => secretIds.write({ storage, mount }, [name], { id }));
  const isAccepted = () => directory.isAccepted(clientId, secret);
  if (await waitForKey(isAccepted, deps.clock, signal)) return { clientId, clientSecret: secret };
  throw serverUnreachable(
    'Cannot issue the new secret',
    'Azure did not accept it in time, so it is deleted; retry',
  );
}
