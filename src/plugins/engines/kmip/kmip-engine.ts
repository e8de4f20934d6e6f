/**
 * The KMIP engine holds the keys of databases and storage systems. This folder has Vault's API for CAs, scopes, roles
 * and credentials. The subfolders are loaded at their first use:
 * - `protocol/`: TTLV, the tags and the limits of KMIP 1.0 to 1.4.
 * - `port/`: TLS and batches. It turns each item of a batch into a request to the vault, and grants nothing itself.
 * - `objects/`: the handlers of those requests. A leader without the port needs them for forwarded writes.
 */
import { latestRule, type Plugin } from '../../../vault/index.ts';
import { alwaysPrepared } from '../first-use.ts';
import { recordKinds } from '../record-kinds.ts';
import { caOperations } from './ca-operations.ts';
import { clientOperations } from './client-operations.ts';
import { configOperations } from './config-operations.ts';
import { credentialOperations } from './credential-operations.ts';
import { declaredKeys } from './declared-keys.ts';
import { endingCertificates, listEnding } from './ending-certificates.ts';
import {
  caInRestore,
  configInRestore,
  credentialInRestore,
  objectInRestore,
  roleInRestore,
  roleRule,
} from './in-restore.ts';
import { kinds } from './records.ts';
import { roleOperations } from './role-operations.ts';
import { scopeOperations } from './scope-operations.ts';

export function kmipEngine(prepareUse = alwaysPrepared): Plugin {
  return {
    kind: 'secrets',
    type: 'kmip',
    about: 'Holds the keys of databases and storage systems that speak KMIP.',
    forms: {
      putConfig: { derived: ['tlsCaKeyBits', 'defaultTlsClientKeyBits'] },
      updateCa: { title: 'CA' },
      putRole: {
        derived: ['operationNone'],
        common: ['operationAll', 'tlsClientTtlMs'],
      },
    },
    keys: declaredKeys,
    endings: endingCertificates,
    records: recordKinds(
      kinds,
      {
        config: configInRestore,
        ca: caInRestore,
        listener: { partOf: kinds.credential, isBrought: true },
        scope: {
          inRestore: { partOf: kinds.object },
          items: [{ label: ['KMIP scope', 'scope/{name}'] }],
        },
        role: {
          inRestore: roleInRestore,
          items: [
            {
              label: ['KMIP scope', 'scope/{name}'],
              nameOf: (path) => [path.join('/role/')],
              stays: roleRule,
            },
          ],
        },
        credential: credentialInRestore,
        ended: { partOf: kinds.credential, isBrought: true },
        revocation: {
          revocation: latestRule(["revocation of an imported CA's certificate", 'ca']),
        },
        object: objectInRestore,
        index: { partOf: kinds.object },
      },
      { all: ['ended'], archive: ['config', 'ca', 'listener', 'scope', 'role', 'object', 'index'] },
    ),
    errors: {
      'kmip.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'kmip.refused': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
    },
    actions: [
      'generateCa',
      'importCa',
      'generateCredential',
      'signCredential',
      'revokeCredential',
      'create',
      'createKeyPair',
      'register',
      'rekey',
      'addAttribute',
      'modifyAttribute',
      'deleteAttribute',
      'activate',
      'revoke',
      'destroy',
      'import',
    ],
    operations: [
      ...configOperations(prepareUse),
      ...caOperations(prepareUse),
      ...scopeOperations(prepareUse),
      ...roleOperations(),
      ...credentialOperations(),
      listEnding,
      ...clientOperations(),
    ],
  };
}
