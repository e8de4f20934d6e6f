import { SystemRandom, systemClock } from '../../../lib/index.ts';
import { type Plugin, settingItem } from '../../../vault/index.ts';
import { KeyRotator } from '../../account-rotation/index.ts';
import type { CloudEngineOptions } from '../cloud-engine-options.ts';
import { connectionAt, forLeases, mountSetup, recordKinds } from '../record-kinds.ts';
import { isSameAccount, ownUserKey } from './accounts.ts';
import type { AwsDeps } from './aws-account.ts';
import { leaseOperations } from './config-lease.ts';
import { rootOperations } from './config-root.ts';
import { issuingOperations, sessionLease, userImporter, userLease } from './credentials.ts';
import { kinds, rootOf } from './records.ts';
import { roleOperations } from './roles.ts';
import { staticKeyRecords } from './static-keys.ts';
import { staticRoleImporter, staticRoleOperations, watchedKeys } from './static-roles.ts';
import { sweepUsers } from './sweep.ts';

/** Issues credentials for AWS that expire. */
export function awsEngine({
  random = new SystemRandom(),
  clock = systemClock,
  environment = process.env,
}: CloudEngineOptions = {}): Plugin {
  const deps: AwsDeps = { clock, environment };
  const rotator = new KeyRotator(clock);
  const { records: rootKeyRecords, rotateRoot } = ownUserKey(deps, rotator);
  return {
    kind: 'secrets',
    // The type is not "aws", because an auth method has that name and operations that begin with it.
    type: 'awscredentials',
    mountedAs: 'aws',
    about: 'Short-lived credentials for AWS.',
    forms: {
      putRoot: { title: 'Connection', common: ['accessKey', 'secretKey', 'region'] },
      putTimes: { title: 'Lifetimes' },
      rotateRoot: {
        title: 'Rotate the access key',
        of: 'putRoot',
        warning: 'Other programs that use the same account lose access',
      },
      issue: { title: 'Get credentials', of: 'putRole' },
      staticCredentials: { title: 'Get credentials', of: 'putStaticRole' },
    },
    records: recordKinds(
      kinds,
      {
        rootKey: rootKeyRecords,
        times: mountSetup,
        role: mountSetup,
        staticRole: {
          inRestore: { partOf: kinds.staticKey, isBrought: true, isNeededBy: () => false },
          items: [
            {
              ...settingItem<{ readonly username: string }>(
                ['static role', 'static-roles/{name}'],
                {
                  isOnlyDeletion: true,
                  accountsOf: ({ username }) => [username],
                  parts: ({ username }) => [{ kind: kinds.staticKey, path: [username] }],
                },
              ),
              serverOf: (c) =>
                rootOf(c) && JSON.stringify([rootOf(c)?.account, rootOf(c)?.iamEndpoint]),
              sharesServer: isSameAccount,
              serverKinds: [kinds.root, kinds.rootKey],
            },
          ],
        },
        root: connectionAt('config/root', kinds.rootKey),
        user: forLeases,
        staticKey: staticKeyRecords(deps, rotator),
      },
      { all: ['root', 'rootKey', 'times', 'role', 'user', 'staticKey'], archive: ['staticRole'] },
    ),
    errors: { 'awscredentials.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    watching: watchedKeys,
    importers: { lease: userImporter(deps), staticRole: staticRoleImporter },
    leases: { user: userLease(deps), session: sessionLease },
    actions: ['rotateRoot', 'issue', 'issueFor', 'sweep'],
    operations: [
      ...rootOperations(deps, random),
      rotateRoot,
      ...leaseOperations,
      ...roleOperations(),
      ...issuingOperations(deps, random),
      ...staticRoleOperations(deps, rotator),
      sweepUsers(deps, random),
    ],
  };
}
