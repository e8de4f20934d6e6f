import { accountKey } from '../../../../formats/ldap-names/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import { hasCanary, staticRoleSupport } from '../../../account-rotation/index.ts';
import { managedAccount } from '../account-rotation.ts';
import { requireAccess } from '../config/config.ts';
import type { Parts } from '../deps.ts';
import { accountUse } from '../in-restore.ts';
import { claimAccount, releaseAccount } from '../owners.ts';
import { requireOnlyOne } from '../same-account.ts';
import {
  entryOf,
  type StaticRole,
  type StaticSettings,
  staticRoles,
} from './static-role-records.ts';

const LOOKUP_TIMEOUT_MS = 10_000;

/** The static roles of directories. */
export function directoryStaticRoles(parts: Parts) {
  return staticRoleSupport({
    ...parts,
    roles: staticRoles,
    help: {
      delete: 'Deletes a static role; the account stays, with its last password',
      rotate:
        'Rotates the password of a static role now; the old one stops working at once, unless there is a canary',
      endsFormer:
        'The old password has leaked: give all consumers the new one at once, and revoke the old one',
    },
    use: accountUse,
    unknownRole: {
      read: (name) => `unknown role: ${name}`,
      rotate: (name) => `role doesn't exist: ${name}`,
    },
    skipImportRotation: {
      type: 'bool',
      optional: true,
      about:
        'Keep the password of a new role until the first scheduled rotation; default: as configured',
    },
    loginFields: {
      username: { type: 'string', about: 'The account' },
      dn: { type: 'string', about: 'Its distinguished name, if known' },
      password: { type: 'string', sensitive: true, about: 'Its password' },
      lastPassword: {
        type: 'string',
        sensitive: true,
        about: 'The old password, as long as the directory accepts both',
      },
    } as const,
    loginResponse: (role, { login, former }, nowMs) => ({
      ...login,
      dn: entryOf(role).dn,
      lastPassword: former !== undefined && former.untilMs > nowMs ? former.password : '',
    }),
    account: (at, key) => managedAccount(parts, at, key),
    check(at, { settings, before }, isScheduled): StaticSettings {
      requireAccess(at);
      check(settings, before, isScheduled);
      return settings;
    },
    async prepare(c, { settings, before }, skipsRotation) {
      const { mount } = c;
      const { result: access } = await c.transact((storage) => requireAccess({ storage, mount }));
      const { config } = access;
      if (hasCanary(settings) && config.schema !== 'openldap')
        throw invalidRequest(
          `canary needs two passwords that work at the same time, and an account has only one with schema ${config.schema}`,
        );
      const rotatesNow = !(skipsRotation ?? config.skipStaticRoleImportRotation);
      const foundAt = rotatesNow
        ? await parts.directories.use(mount, access, (directory) =>
            directory.find(settings, AbortSignal.timeout(LOOKUP_TIMEOUT_MS)),
          )
        : (before?.foundAt ?? '');
      const role = { ...settings, foundAt };
      const at = { namespace: c.namespace.uuid, mount };
      if (before === undefined)
        await c.transact((storage) =>
          requireOnlyOne(storage, at, config, [entryOf(role)], parts.logins),
        );
      return { role, rotatesNow };
    },
    claim(at, name, role, before) {
      if (staticRoles.read(at, name)?.username !== before?.username)
        throw invalidRequest('Cannot write the static role: it was changed concurrently, retry');
      const { root } = requireAccess(at);
      claimAccount(at, entryOf(role), { kind: 'static role', name }, root.login.username);
    },
    release: (at, role) => releaseAccount(at, entryOf(role)),
  });
}

/** @throws StrongroomError `request.invalid` */
function check(role: StaticSettings, before: StaticRole | undefined, isScheduled: boolean): void {
  if (accountKey(role.username) === '')
    throw invalidRequest('username is a required field to manage a static account');
  if (before !== undefined && before.username !== role.username)
    throw invalidRequest('cannot update static account username');
  if (before !== undefined && before.dn !== role.dn)
    throw invalidRequest('cannot update static account distinguished name (dn)');
  if (!isScheduled)
    throw invalidRequest(
      'rotation_period or rotation_schedule is required to create static accounts',
    );
}
