import { invalidRequest } from '../../../lib/index.ts';
import { identityArea, identityKind } from '../../../vault/identity/index.ts';
import type { ImportContext, Importer } from '../../../vault/index.ts';
import { checkAddress } from '../identity-tokens/discovery-operations.ts';
import { applications, providers } from './provider-kinds.ts';
import {
  type Application,
  dropClientId,
  nameOfClient,
  type Provider,
  putClientId,
} from './provider-records.ts';
import { checkApplication } from './setting-operations.ts';

/** The applications of another vault, with their ids and secrets. */
const client: Importer<Application> = {
  exists: (c, name) => applications.read(c, name) !== undefined,
  async put(c, name, application) {
    const { storage, namespace } = c;
    if ((nameOfClient(storage, namespace.uuid, application.clientId) ?? name) !== name)
      throw invalidRequest('another client has its client_id');
    await checkApplication(c, application);
    removeClient(c, name);
    applications.write(c, name, application);
    putClientId(storage, namespace.uuid, application.clientId, applications.spelled(name));
  },
  remove: removeClient,
};

/** The built-in provider only counts as taken once somebody has changed it. */
const provider: Importer<Provider> = {
  exists: (c, name) => c.storage.has(areaOfProviders(c), [name]),
  put: (c, name, sent) => providers.write(c, name, { ...sent, issuer: checkAddress(sent.issuer) }),
  remove: (c, name) => c.storage.delete(areaOfProviders(c), [name]),
};

export const providerImporters = { client, provider };

const areaOfProviders = ({ namespace }: ImportContext) =>
  identityArea(namespace.uuid, identityKind.provider);

function removeClient(c: ImportContext, name: string): void {
  const { storage, namespace } = c;
  const before = applications.read(c, name);
  if (before === undefined) return;
  dropClientId(storage, namespace.uuid, before.clientId);
  storage.delete(identityArea(namespace.uuid, identityKind.application), [name]);
}
