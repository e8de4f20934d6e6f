import { invalidRequest } from '../../../lib/index.ts';
import { type MessageOf, type MessageSpec, type Operation } from '../../../vault/index.ts';
import { engineRoles, remainingLeases } from '../engine-roles.ts';
import { kinds } from './config.ts';

/** The most repositories that GitHub allows for one token. */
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

export const roles = engineRoles<GithubRole>('github', kinds.role, {
  isCreatedByEither: true,
  readableFields: fields,
});

export function roleOperations(): readonly Operation[] {
  return [
    roles.merge({
      summary: 'Creates a role for tokens, or changes the given settings',
      fields,
      checked(role) {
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
    ...roles.others({ deleteWarnings: remainingLeases }),
  ];
}

/** @throws StrongroomError `request.invalid` */
function check({ repositories, permissions }: GithubRole): void {
  if (
    repositories.length > REPOSITORIES_MAX ||
    !repositories.every((repository) => /^[\w.-]+$/.test(repository))
  )
    throw invalidRequest(
      `repositories must contain at most ${REPOSITORIES_MAX} names without their owner, such as "shop"`,
    );
  for (const [name, level] of Object.entries(permissions))
    if (!/^\w+$/.test(name) || !['read', 'write', 'admin'].includes(level))
      throw invalidRequest(
        'permissions must look like contents=read, with the level read, write or admin',
      );
}
