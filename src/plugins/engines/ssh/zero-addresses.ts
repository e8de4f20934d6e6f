import { invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  type Operation,
  pluginError,
  type ReadsMount,
  revision,
  type WritesMount,
} from '../../../vault/index.ts';
import { mountField } from '../common-fields.ts';
import { Config, roles } from './records.ts';

const setting = new Config<{ readonly roles: readonly string[] }>('zero-addresses');

/** Roles whose passwords may be for any host, regardless of their networks. */
export function zeroAddressRoles(c: ReadsMount): readonly string[] {
  return setting.read(c)?.roles ?? [];
}

/** Removes a deleted role from the zero-address roles, so that a new one of the same name doesn't inherit that. */
export function dropZeroAddress(c: WritesMount, name: string): void {
  const names = zeroAddressRoles(c);
  if (names.includes(name))
    setting.write(c, { roles: names.filter((candidate) => candidate !== name) });
}

const field = {
  type: { list: 'string' },
  about: 'Lists the roles whose one-time passwords work for any host',
} as const;

export function zeroAddressOperations(): readonly Operation[] {
  const shared = { pathTemplate: '{mount}/config/zeroaddress', engine: 'ssh' } as const;
  return [
    defineOperation({
      ...shared,
      name: 'ssh.putZeroAddress',
      setting: { refersTo: { roles: 'ssh.putRole' } },
      summary: 'Sets the roles whose one-time passwords work for any host',
      capability: 'update',
      request: { mount: mountField, roles: field },
      response: { revision },
      run: {
        kind: 'write',
        handle(c, { roles: names }) {
          if (names.length === 0) throw invalidRequest('Name at least one role in roles');
          const missing = names.find((name) => roles.read(c, name) === undefined);
          if (missing !== undefined) throw invalidRequest(`Unknown role: ${missing}`);
          setting.write(c, { roles: names });
          return {};
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'ssh.getZeroAddress',
      summary: 'Lists the roles whose one-time passwords work for any host',
      capability: 'read',
      request: { mount: mountField },
      response: { revision, roles: field },
      run: {
        kind: 'read',
        handle(c) {
          const found = setting.read(c);
          if (found === undefined)
            throw pluginError('ssh.not-found', 'No zero-address roles are configured');
          return found;
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'ssh.deleteZeroAddress',
      summary: 'Restricts all roles to their networks again',
      capability: 'delete',
      request: { mount: mountField },
      response: { revision },
      run: {
        kind: 'write',
        handle(c) {
          setting.delete(c);
          return {};
        },
      },
    }),
  ];
}
