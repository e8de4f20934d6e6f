import { RotationOrder } from '../account-rotation/index.ts';
import { deliveredLogins } from './database/delivered-logins.ts';
import { staticRoles as databaseRoles } from './database/static-role-records.ts';
import { staticRoles as directoryRoles } from './directory/static/static-role-records.ts';
import { deliveredSecrets } from './kv/delivered-secrets.ts';
import { orderedSecrets } from './kv/rotation/ordered-secrets.ts';

export type { RotationResult } from '../account-rotation/index.ts';
export { acmeEngine } from './acme/acme-engine.ts';
export { awsEngine } from './aws/aws-engine.ts';
export { azureEngine } from './azure/azure-engine.ts';
export { databaseEngine } from './database/database-engine.ts';
export { directoryEngine } from './directory/directory-engine.ts';
export type { PrepareUse } from './first-use.ts';
export { githubEngine } from './github/github-engine.ts';
export { googleEngine } from './google/google-engine.ts';
export { kmipEngine } from './kmip/kmip-engine.ts';
export { type KvOptions, kvEngine } from './kv/kv-engine.ts';
export { Hooks as RotationHooks } from './kv/rotation/hooks.ts';
export { kinds as kvKinds } from './kv/secret.ts';
export { kv1Engine } from './kv1/kv1-engine.ts';
export { type OutsideOptions, pkiEngine } from './pki/index.ts';
export { rabbitmqEngine } from './rabbitmq/rabbitmq-engine.ts';
export { serviceAccountEngine } from './service-accounts/service-account-engine.ts';
export { sshEngine } from './ssh/ssh-engine.ts';
export { totpEngine } from './totp/totp-engine.ts';
export { transitEngine } from './transit/transit-engine.ts';

/** Loads the KMIP server, which only nodes with its port need. */
export const loadKmipPort = () => import('./kmip/port/kmip-port.ts');

/** Credentials that engines deliver to programs, so that people can see which program has which version. */
export const handedOut = [deliveredSecrets, deliveredLogins] as const;

/** Lets the rotations of secrets, database roles and directory roles follow each other. */
export function rotationOrder(): RotationOrder {
  return new RotationOrder([orderedSecrets, databaseRoles.ordered(), directoryRoles.ordered()]);
}
export { exportedEngines } from './exported-engines.ts';
