import { invalidRequest, KeyedMutex, systemClock } from '../../../lib/index.ts';
import type { Plugin } from '../../../vault/index.ts';
import { KeyRotator } from '../../account-rotation/index.ts';
import type { CloudEngineOptions } from '../cloud-engine-options.ts';
import { ownKey } from '../own-key.ts';
import { connectionAt, forLeases, mountSetup, recordKinds } from '../record-kinds.ts';
import { type AzureDeps, AzureDirectory } from './azure-account.ts';
import { configOperations, type KnownAzure, kinds, knownAzure, ownSecrets } from './config.ts';
import { roleOperations } from './roles.ts';
import { azureImporters, issueSecret, principalLease, secretLease } from './secrets.ts';
import { sweepApplications } from './sweep.ts';

/** Issues secrets of applications in Azure. */
export function azureEngine({
  clock = systemClock,
  environment = process.env,
}: CloudEngineOptions = {}): Plugin {
  const deps: AzureDeps = { clock, environment, changes: new KeyedMutex() };
  const { records: ownSecretRecords, rotateRoot } = ownSecret(deps);
  return {
    kind: 'secrets',
    // The type is not "azure", because an auth method has that name and operations that begin with it.
    type: 'azurecredentials',
    mountedAs: 'azure',
    about: 'Short-lived credentials for Azure.',
    forms: {
      configure: { common: ['subscriptionId', 'tenantId', 'clientId', 'clientSecret'] },
      putRole: { common: ['applicationObjectId', 'azureRoles', 'ttlMs', 'maxTtlMs'] },
      issue: { title: 'Get credentials', of: 'putRole' },
    },
    records: recordKinds(kinds, {
      ownSecret: ownSecretRecords,
      role: mountSetup,
      config: connectionAt('config', kinds.ownSecret),
      secret: forLeases,
    }),
    errors: { 'azurecredentials.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    importers: azureImporters(deps),
    leases: { secret: secretLease(deps), application: principalLease(deps) },
    actions: ['rotateRoot', 'issue', 'sweep'],
    operations: [
      ...configOperations(),
      rotateRoot,
      ...roleOperations(deps),
      issueSecret(deps),
      sweepApplications(deps),
    ],
  };
}

/** Rotates the secret of the vault's own Azure application, using that same secret. */
function ownSecret(deps: AzureDeps) {
  return ownKey<KnownAzure>({
    engine: 'azurecredentials',
    rotator: new KeyRotator(deps.clock),
    keys: ownSecrets,
    known: knownAzure,
    rotated({ config, secret, reach }) {
      if (secret === undefined)
        throw invalidRequest(
          'There is no secret to rotate: the vault uses the identity of its node',
        );
      const secretsWith = (key: KnownAzure['secret']) =>
        new AzureDirectory(deps, { config, secret: key, reach }).ownSecrets();
      const server = {
        ...secretsWith(secret),
        // Deleting the previous secret with the new one proves that Azure accepts the new one.
        remove: (id: string, signal: AbortSignal, current: KnownAzure['secret']) =>
          secretsWith(current ?? secret).remove(id, signal),
      };
      return { what: `the application ${config.clientId}`, server, config };
    },
    summary: "Rotates the secret of the vault's own application, so that only the vault knows it",
    pathTemplate: '{mount}/rotate-root',
    config: { kind: kinds.config, path: 'config', fields: 'client_secret=-' },
  });
}
