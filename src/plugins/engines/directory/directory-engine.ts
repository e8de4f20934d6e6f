import { SystemRandom } from '../../../lib/index.ts';
import type { Plugin } from '../../../vault/index.ts';
import { latestRule } from '../../../vault/index.ts';
import { PasswordRotator, passwordImporter, RotationOrder } from '../../account-rotation/index.ts';
import type { PasswordEngineOptions } from '../password-engine-options.ts';
import { connectionAt, forLeases, mountSetup, recordKinds } from '../record-kinds.ts';
import { configOperations } from './config/put-config.ts';
import { directoryRootRotation } from './config/root-login.ts';
import { Directories } from './directories.ts';
import type { DirectoryLogins } from './directory-logins.ts';
import { accountImporter, accountLease, makeAccount } from './dynamic/make-account.ts';
import { roleOperations } from './dynamic/roles.ts';
import { isOwnerNeededBy, libraryItem, server, staticRoleItem } from './in-restore.ts';
import { checkOutLease } from './library/check-out.ts';
import { libraryImporters } from './library/importers.ts';
import { libraryOperations } from './library/library.ts';
import { kinds } from './records.ts';
import { requireAccountsFree } from './same-account.ts';
import { engineLogins } from './shared-login.ts';
import { staticRoles } from './static/static-role-records.ts';
import { directoryStaticRoles } from './static/static-roles.ts';

interface DirectoryEngineOptions extends PasswordEngineOptions {
  readonly isLenient?: boolean;
  readonly otherLogins?: readonly DirectoryLogins[];
}

/**
 * Creates temporary accounts in a directory (LDAP), and rotates the passwords of permanent ones.
 * @param isLenient allows connections without TLS or without a verified certificate.
 * @param otherLogins other mounts that log in to directories. A change of a password must not lock them out.
 */
export function directoryEngine({
  isLenient = false,
  otherLogins = [],
  random = new SystemRandom(),
  countRotation,
  order = new RotationOrder([staticRoles.ordered()]),
}: DirectoryEngineOptions = {}): Plugin {
  const directories = new Directories(random, isLenient);
  const rotator = new PasswordRotator(countRotation);
  const logins = [engineLogins, ...otherLogins];
  const parts = { directories, logins, rotator, random, order };
  const root = directoryRootRotation(parts);
  const { operations, jobs, inventory, inForce, watching } = directoryStaticRoles(parts);
  return {
    kind: 'secrets',
    // The type is not "ldap", because an auth method has that name and operations that begin with it.
    type: 'directory',
    mountedAs: 'ldap',
    requireUndeletable: requireAccountsFree,
    about: 'Temporary and shared accounts in a directory (LDAP), and password rotation.',
    forms: {
      configure: {
        derived: ['userattr'],
        common: [
          'url',
          {
            name: 'schema',
            options: { openldap: 'OpenLDAP', ad: 'Active Directory', racf: 'RACF' },
          },
          'binddn',
          'bindpass',
          'userdn',
        ],
      },
      putStaticRole: { common: ['username', 'dn', 'rotationPeriodMs'] },
      rotateRoot: {
        title: 'Rotate password',
        of: 'configure',
        warning: 'Other programs that use the same account lose access',
      },
      makeAccount: { title: 'Get credentials', of: 'putRole' },
      staticLogin: { title: 'Get credentials', of: 'putStaticRole' },
      checkOut: { title: 'Check out an account', of: 'putLibrary' },
      checkIn: { title: 'Check in an account', of: 'putLibrary' },
    },
    records: recordKinds(
      kinds,
      {
        root: root.job,
        ...jobs,
        role: mountSetup,
        staticRole: {
          inRestore: { partOf: kinds.account },
          items: [{ ...staticRoleItem, ...server }],
        },
        set: { inRestore: { partOf: kinds.account }, items: [{ ...libraryItem, ...server }] },
        order: { partOf: kinds.account },
        checkOut: { mirror: latestRule(['check-out of an account', 'library']) },
        config: connectionAt('config', kinds.root),
        owner: { ...forLeases, isNeededBy: isOwnerNeededBy },
        made: forLeases,
        deletion: forLeases,
      },
      {
        all: ['config', 'root', 'role', 'account', 'owner', 'made', 'deletion', 'order', 'trial'],
        archive: ['staticRole', 'set'],
      },
    ),
    errors: {
      'directory.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'directory.rotation-under-way': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
    },
    importers: {
      password: passwordImporter(staticRoles),
      lease: accountImporter(parts),
      ...libraryImporters,
    },
    inventory,
    inForce,
    watching,
    leases: { account: accountLease(parts), lent: checkOutLease(parts) },
    actions: [
      'rotateRoot',
      'makeAccount',
      'rotateRole',
      'takeBackRole',
      'checkOut',
      'checkIn',
      'forceCheckIn',
    ],
    operations: [
      ...configOperations(directories),
      root.operation,
      ...roleOperations(random),
      makeAccount(parts),
      ...operations,
      ...libraryOperations(parts),
    ],
  };
}
