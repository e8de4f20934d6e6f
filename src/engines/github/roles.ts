import { invalidRequest } from '../../lib/index.ts';
import {
  changedFields,
  changeOf,
  leasesLeft,
  type MessageOf,
  type MessageSpec,
  NamedRecords,
  type Operation,
  storeOf,
} from '../../vault/index.ts';
import { mountField } from '../own-key.ts';
import { kinds } from './config.ts';

export const roleField = { type: 'string', max: 128, isName: true, about: 'The role' } as const;
/** GitHub's limit for one token. */
const REPOSITORIES_MAX = 500;

const fields = {
  installationId: {
    type: 'uint64',
    about: 'Where the App is installed; 0: as in the configuration',
  },
  repositories: {
    type: { list: 'string' },
    about: 'Names of repositories without their owner; none: all of the installation',
  },
  permissions: {
    type: 'map',
    about: 'Permissions such as contents=read; none: all that the App has',
  },
} as const satisfies MessageSpec;

export type GithubRole = MessageOf<typeof fields>;

export const roles = new NamedRecords<GithubRole>({
  type: 'github',
  what: 'Role',
  isCreatedByEither: true,
  path: '{mount}/roles/{name}',
  request: { mount: mountField, name: roleField },
  store: storeOf(kinds.role),
  shownFields: fields,
});

export function roleOperations(): readonly Operation[] {
  return [
    roles.put({
      summary: 'Creates a role for tokens, or changes the given settings',
      requestFields: changeOf(fields),
      changed(_, asked, before) {
        const role = changedFields(fields, asked, before);
        check(role);
        return role;
      },
      warnings: (_, { repositories, permissions }) =>
        repositories.length > 0 || Object.keys(permissions).length > 0
          ? []
          : [
              'Tokens of this role may do everything that the App may: set repositories or permissions',
            ],
    }),
    ...roles.others({ deleteWarnings: (c, name) => leasesLeft(c, ['creds', name]) }),
  ];
}

/** @throws StrongroomError `request.invalid` */
function check({ repositories, permissions }: GithubRole): void {
  if (repositories.length > REPOSITORIES_MAX || !repositories.every((one) => /^[\w.-]+$/.test(one)))
    throw invalidRequest(
      `repositories has at most ${REPOSITORIES_MAX} names without their owner, such as "shop"`,
    );
  for (const [name, level] of Object.entries(permissions))
    if (!/^\w+$/.test(name) || !['read', 'write', 'admin'].includes(level))
      throw invalidRequest('permissions are such as contents=read, with read, write or admin');
}
