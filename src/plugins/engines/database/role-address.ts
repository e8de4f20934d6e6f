import { invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  type MessageSpec,
  type Operation,
  type ReadsMount,
  revision,
} from '../../../vault/index.ts';
import { mountField, roleField } from '../common-fields.ts';
import { isAllowed, notAllowed, requireConnection } from './connections.ts';
import type { Databases } from './databases.ts';
import { roles } from './roles.ts';
import { staticRoles } from './static-role-records.ts';

const response = {
  revision,
  kind: { type: 'string', about: 'postgresql, mysql, redis, mongodb or mongodb+srv' },
  servers: {
    type: { list: 'string' },
    about: 'Each as "host:port", or the path of a socket, as the vault reaches it',
  },
  database: { type: 'string', about: 'The database; "" if the connection names none' },
  tls: { type: 'string', about: 'disable, prefer, require, verify-ca or verify-full' },
} as const satisfies MessageSpec;

/**
 * Shows where a role's credentials work, to those who may get them. It is not a part of the response with the
 * credentials, because programs turn each of its fields into a variable or a file.
 */
export function roleAddressOperations(databases: Databases): readonly Operation[] {
  const describe = (c: ReadsMount, name: string, role: { readonly dbName: string } | undefined) => {
    if (role === undefined) throw invalidRequest(`unknown role: ${name}`);
    const { plugin, details, allowedRoles } = requireConnection(c, role.dbName);
    if (!isAllowed(allowedRoles, name)) throw notAllowed(name);
    if (details.external !== undefined)
      throw invalidRequest(`Cannot show the address: only the plug-in ${plugin} understands it`);
    const kind = databases.kindOf(plugin);
    return { servers: kind.endpoints(details), ...kind.clientSettings?.(details) };
  };
  const request = { mount: mountField, name: roleField };
  const common = { capability: 'read', engine: 'database', request, response } as const;
  return [
    defineOperation({
      ...common,
      name: 'database.getAddress',
      summary: "Shows the address of a role's database; `read` on its credentials is enough",
      pathTemplate: '{mount}/address/{name}',
      isReadAt: '{mount}/creds/{name}',
      run: { kind: 'read', handle: (c, { name }) => describe(c, name, roles.read(c, name)) },
    }),
    defineOperation({
      ...common,
      name: 'database.getStaticAddress',
      summary: "Shows the address of a static role's database; `read` on its credentials is enough",
      pathTemplate: '{mount}/static-address/{name}',
      isReadAt: '{mount}/static-creds/{name}',
      run: { kind: 'read', handle: (c, { name }) => describe(c, name, staticRoles.read(c, name)) },
    }),
  ];
}
