/**
 * The KMIP engine holds the keys of databases and storage systems. This folder has Vault's API for CAs, scopes, roles
 * and credentials. The subfolders are loaded at their first use:
 * - `protocol/`: TTLV, the tags and the limits of KMIP 1.0 to 1.4.
 * - `port/`: TLS and batches. It turns each item of a batch into a request to the vault, and grants nothing itself.
 * - `objects/`: the handlers of those requests. A leader without the port needs them for forwarded writes.
 */
import { decodeRecord, type Plugin } from '../../../vault/index.ts';
import { alwaysPrepared } from '../first-use.ts';
import { recordKinds } from '../record-kinds.ts';
import { caOperations } from './ca-operations.ts';
import { clientOperations } from './client-operations.ts';
import { configOperations } from './config-operations.ts';
import { credentialOperations } from './credential-operations.ts';
import { declaredKeys } from './declared-keys.ts';
import { endingCertificates, listEnding } from './ending-certificates.ts';
import { type Credential, kinds, type Revocation, type StoredObject } from './records.ts';
import { roleOperations } from './role-operations.ts';
import { scopeOperations } from './scope-operations.ts';

export function kmipEngine(prepareUse = alwaysPrepared): Plugin {
  return {
    kind: 'secrets',
    type: 'kmip',
    about: 'Holds the keys of databases and storage systems that speak KMIP.',
    keys: declaredKeys,
    endings: endingCertificates,
    records: recordKinds(
      kinds,
      {
        // A restore doesn't bring back a credential that was revoked after the snapshot.
        credential: {
          survives: () => true,
          endingOf: (path, value) => ({
            what: `KMIP certificate ${path.join('/')}, issued`,
            atMs: decodeRecord<Credential>(value).createdAtMs,
          }),
        },
        object: {
          endingOf(path, value) {
            const { kind = 'created', atMs = 0 } = decodeRecord<StoredObject>(value).event ?? {};
            return { what: `KMIP object ${path.join('/')}, ${kind}`, atMs };
          },
        },
        revocation: {
          endingOf: (path, value) => ({
            what: `KMIP certificate ${path.at(-1)} of an imported CA, revoked`,
            atMs: decodeRecord<Revocation>(value).atMs,
          }),
        },
      },
      { archive: ['config', 'ca', 'listener', 'scope', 'role', 'object', 'index'] },
    ),
    errors: {
      'kmip.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'kmip.refused': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
    },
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
