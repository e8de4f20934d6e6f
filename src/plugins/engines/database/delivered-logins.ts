import { type Delivering, type MessageOf } from '../../../vault/index.ts';
import { type changeTimeFields } from '../../account-rotation/index.ts';
import { staticRoles } from './static-role-records.ts';

const LOGINS = 'static-creds/';

/** Tracks which program has received which password of a static role. The version is the time of the rotation. */
export const deliveredLogins: Delivering<
  MessageOf<typeof staticRoles.options.request>,
  MessageOf<typeof changeTimeFields>
> = {
  engine: 'database',
  operation: 'database.staticLogin',
  delivered: ({ name }, { lastRotationAtMs }) => ({
    path: `${LOGINS}${staticRoles.spelled(name)}`,
    version: lastRotationAtMs,
  }),
  current(storage, mount, path) {
    if (!path.startsWith(LOGINS)) return undefined;
    const found = staticRoles.find({ storage, mount }, path.slice(LOGINS.length));
    if (found === undefined) return undefined;
    // During a trial of a new password, programs with the previous one are up to date, too.
    const atMs = found.trial?.formerSinceMs ?? found.account.rotatedAtMs;
    return { version: atMs, sinceMs: atMs };
  },
};
