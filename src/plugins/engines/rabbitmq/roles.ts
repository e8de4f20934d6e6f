import { invalidRequest } from '../../../lib/index.ts';
import { type MessageSpec, type Operation, type ReadsMount } from '../../../vault/index.ts';
import { recordNames } from '../common-fields.ts';
import { engineRoles, remainingLeases } from '../engine-roles.ts';
import type { UserRights } from './management.ts';
import { permissionsIn, topicPermissionsIn } from './permissions.ts';
import { kinds } from './records.ts';

const json = (about: string) => ({ type: 'string', isJson: true, max: 65_536, about }) as const;

const fields = {
  tags: {
    type: 'string',
    max: 1024,
    inRules: { isCommaList: true },
    fromHttp: (sent: unknown) => (Array.isArray(sent) ? sent.join(',') : (sent ?? '')),
    about: 'Tags of the login, separated by commas, such as "management"',
  },
  vhosts: json(
    'Permissions for each vhost as JSON: {"/": {"configure": "", "write": "", "read": ".*"}}',
  ),
  vhostTopics: json(
    'Permissions for topics as JSON, by vhost and exchange: {"/": {"amq.topic": {"write": "", "read": ".*"}}}',
  ),
} as const satisfies MessageSpec;

interface Role {
  readonly tags: string;
  readonly vhosts: string;
  readonly vhostTopics: string;
}

export const roles = engineRoles<Role>('rabbitmq', kinds.role, {
  isCreatedByEither: true,
  names: recordNames,
  readableFields: fields,
});

/** The operations for RabbitMQ roles. A write replaces the whole role. */
export function roleOperations(): readonly Operation[] {
  return [
    roles.put({
      summary: 'Creates or replaces a role for dynamic credentials',
      requestFields: fields,
      defaults: { vhosts: '{}', vhostTopics: '{}' },
      changed(_, { tags, vhosts, vhostTopics }) {
        const [permissions, topics] = [permissionsIn(vhosts), topicPermissionsIn(vhostTopics)];
        const stored = tags
          .split(',')
          .map((tag) => tag.trim())
          .filter((tag) => tag !== '');
        if (stored.length === 0 && Object.keys(permissions).length === 0)
          throw invalidRequest('both tags and vhosts not specified');
        return {
          tags: stored.join(','),
          vhosts: JSON.stringify(permissions),
          vhostTopics: JSON.stringify(topics),
        };
      },
    }),
    ...roles.others({ deleteWarnings: remainingLeases }),
  ];
}

/** The rights of logins with this role. @throws StrongroomError `request.invalid` */
export function rightsOf(c: ReadsMount, name: string): UserRights {
  const role = roles.read(c, name);
  if (role === undefined) throw invalidRequest(`unknown role: ${name}`);
  const { tags, vhosts, vhostTopics } = role;
  return { tags, vhosts: permissionsIn(vhosts), vhostTopics: topicPermissionsIn(vhostTopics) };
}
