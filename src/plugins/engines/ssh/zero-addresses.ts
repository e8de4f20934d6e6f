import { invalidRequest } from '../../../lib/index.ts';
import {
  MountSetting,
  type Operation,
  pluginError,
  type ReadsMount,
  type WritesMount,
} from '../../../vault/index.ts';
import { kinds, roles } from './records.ts';

const field = {
  type: { list: 'string' },
  about: 'Lists the roles whose one-time passwords work for any host',
} as const;

const setting = new MountSetting<{ readonly roles: readonly string[] }>({
  type: 'ssh',
  what: 'ZeroAddress',
  path: '{mount}/config/zeroaddress',
  kind: kinds.config,
  onlyName: 'zero-addresses',
  fields: { roles: field },
  setting: { refersTo: { roles: 'ssh.putRole' } },
  ifUnset: () => pluginError('ssh.not-found', 'No zero-address roles are configured'),
});

/** Roles whose passwords may be for any host, regardless of their networks. */
export function zeroAddressRoles(c: ReadsMount): readonly string[] {
  return setting.read(c)?.roles ?? [];
}

/** Removes a deleted role from the zero-address roles, so that a new one of the same name doesn't inherit that. */
export function dropZeroAddress(c: WritesMount, name: string): void {
  const names = zeroAddressRoles(c);
  if (names.includes(name))
    setting.save(c, { roles: names.filter((candidate) => candidate !== name) });
}

export function zeroAddressOperations(): readonly Operation[] {
  return [
    setting.put({
      summary: 'Sets the roles whose one-time passwords work for any host',
      requestFields: { roles: field },
      ignoresStored: true,
      changed(c, { roles: names }) {
        if (names.length === 0) throw invalidRequest('Name at least one role in roles');
        const missing = names.find((name) => roles.read(c, name) === undefined);
        if (missing !== undefined) throw invalidRequest(`Unknown role: ${missing}`);
        return { roles: names };
      },
    }),
    setting.show('Lists the roles whose one-time passwords work for any host'),
    setting.remove('Restricts all roles to their networks again'),
  ];
}
