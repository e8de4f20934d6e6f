import { decodeRecord, type Plugin } from '../../../vault/index.ts';
import type { RotatingAccount } from '../rotating-account.ts';
import type { StaticRoleSettings, StaticRoles } from './static-roles.ts';

/** Events about changed passwords of static roles, for callers who may read those passwords. */
export function watchedLogins<Role extends StaticRoleSettings>(
  roles: StaticRoles<Role>,
): NonNullable<Plugin['watching']> {
  const { kinds, folders, request } = roles.options;
  const folded = (name: string) => request.name.folded?.(name) ?? name;
  return {
    kind: kinds.account,
    pathTemplate: `{mount}/${folders.logins}/{path}`,
    policyPath: (mount, name) => `${mount.path}/${folders.logins}/${folded(name)}`,
    recordPath(c, name) {
      const role = roles.read(c, folded(name));
      return role && roles.options.accountKey(folded(name), role);
    },
    events({ path, value, revision }) {
      const event = { path: path.join('/'), revision };
      if (value === undefined) return [{ ...event, kind: 'purge', version: 0 }];
      const { next, failures, rotatedAtMs } = decodeRecord<RotatingAccount>(value);
      // Watchers are only notified once the new password has worked, because readers get the previous one until then.
      const isPublished = next === undefined && failures === undefined && rotatedAtMs > 0;
      // The version is the rotation's time in seconds, because passwords have no version numbers and milliseconds don't
      // fit the field.
      return isPublished
        ? [{ ...event, kind: 'put', version: Math.floor(rotatedAtMs / 1000) }]
        : [];
    },
  };
}
