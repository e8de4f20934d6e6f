import type { ManagedKeys, Plugin } from '../../../vault/index.ts';
import { decodeRecord, settingItem, spendableRule } from '../../../vault/index.ts';
import { mountSetup, recordKinds } from '../record-kinds.ts';
import { declaredKeys } from './declared-keys.ts';
import { issuerImporter } from './importers.ts';
import { defaultItem, issuerInRestore } from './in-restore.ts';
import { issuerOperations } from './issuer-operations.ts';
import { passwordImporters, passwordLease, passwordOperations } from './passwords.ts';
import { kinds } from './records.ts';
import { roleOperations } from './roles.ts';
import { signOperations } from './sign-operations.ts';
import { zeroAddressOperations } from './zero-addresses.ts';

/**
 * Gives people and hosts access by short-lived certificates or one-time passwords.
 * @param managed keys in HSMs, which an authority can use.
 */
export function sshEngine(managed: ManagedKeys): Plugin {
  return {
    kind: 'secrets',
    type: 'ssh',
    about: 'Certificates and one-time passwords for OpenSSH.',
    forms: {
      putRole: {
        usedBy: ['sign', 'createPassword'],
        common: [
          {
            name: 'keyType',
            label: 'Issues',
            options: { ca: 'Certificates', otp: 'One-time passwords' },
          },
          'defaultUser',
          'allowedUsers',
          { name: 'allowUserCertificates', when: { keyType: ['ca'] } },
          { name: 'ttlMs', when: { keyType: ['ca'] } },
          { name: 'cidrList', when: { keyType: ['otp'] } },
        ],
      },
      setDefaultIssuer: { title: 'Default issuer' },
      putZeroAddress: { title: 'Roles for any address' },
      putAuthority: { title: 'Create the CA', common: ['keyType'] },
    },
    keys: declaredKeys,
    records: recordKinds(
      kinds,
      {
        role: mountSetup,
        issuer: issuerInRestore,
        config: {
          inRestore: { partOf: kinds.issuer },
          items: [
            defaultItem,
            // A first list only allows more.
            settingItem(['setting config/zeroaddress', 'config/zeroaddress'], {
              only: 'zero-addresses',
            }),
          ],
          // A later role of the same name must not inherit its place in the list of zero addresses.
          refersTo(_, value) {
            const { roles = [] } = decodeRecord<{ readonly roles?: readonly string[] }>(value);
            return roles.map((name) => ({ kind: kinds.role, path: [name] }));
          },
        },
        password: { revocation: spendableRule(['one-time password', 'creds']) },
      },
      { all: ['role', 'issuer', 'config'] },
    ),
    errors: { 'ssh.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    importers: { issuer: issuerImporter, ...passwordImporters },
    leases: { password: passwordLease },
    actions: [
      'putAuthority',
      'deleteAuthority',
      'importIssuer',
      'renameIssuer',
      'deleteIssuer',
      'createPassword',
      'verifyPassword',
    ],
    operations: [
      ...roleOperations(),
      ...issuerOperations(managed),
      ...signOperations(managed),
      ...passwordOperations(),
      ...zeroAddressOperations(),
    ],
  };
}
