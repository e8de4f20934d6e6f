/** An entity returns with a new id, so that its tokens stay invalid. So do external groups and MFA methods. */
import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { failure, take, type Undoing, unless } from './report.ts';

export const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g;

/** Reads the entity or group at the path of a history, or the one with this id. */
export function identityAt(cli: Cli, path: string, id = '') {
  const [, type, , ...name] = path.split('/');
  const operation = type === 'group' ? 'identity.getGroup' : 'identity.getEntity';
  return unless<{ readonly id: string }>(
    cli.call(operation, id ? { id } : { name: name.join('/') }),
    'identity.not-found',
  );
}

/** Gives a returned entity or group the aliases and memberships that its deletion has ended. */
export async function retie(
  { cli, report }: Undoing,
  path: string,
  ties: messages.IdentityTies,
  renewed: (id: string) => string,
): Promise<void> {
  const isGroup = path.startsWith('identity/group/');
  const id = renewed(ties.id);
  const step = async (way: string, write: () => Promise<object>) =>
    report.add(cli, path, await take(cli, way, write).catch((error) => failure(error, way)));
  for (const groupId of ties.groupIds.map(renewed))
    await step(`add it to the group ${groupId}`, () =>
      join(cli, groupId, isGroup ? 'memberGroupIds' : 'memberEntityIds', id),
    );
  // Groups can deny access, so the aliases return last.
  const put = isGroup ? 'identity.putGroupAlias' : 'identity.putEntityAlias';
  for (const [mountAccessor, name] of Object.entries(ties.aliases))
    await step(`create its alias at ${mountAccessor}, without custom metadata`, () =>
      cli.call(put, { mountAccessor, name, canonicalId: id, cas: 0 }),
    );
}

async function join(
  cli: Cli,
  id: string,
  field: 'memberGroupIds' | 'memberEntityIds',
  member: string,
) {
  const { name } = await cli.call('identity.getGroup', { id });
  // The version is read before the members, so that check-and-set covers them.
  const { version } = await cli.call('config.history', { path: `identity/group/name/${name}` });
  const items = [...new Set([...(await cli.call('identity.getGroup', { id }))[field], member])];
  return await cli.call('identity.putGroupByName', { name, [field]: { items }, cas: version });
}

/** Those that a rollback would add to a group, although they were deleted, merged or disabled since. */
export async function departedMembers(cli: Cli, changes: readonly messages.SettingFieldChange[]) {
  const change = changes.find(({ field }) => field === 'member_entity_ids');
  const departed: string[] = [];
  for (const id of change?.after.match(UUID) ?? []) {
    if (change?.before.includes(id)) continue;
    const entity = await unless(cli.call('identity.getEntity', { id }), 'identity.not-found');
    if (entity?.id !== id || entity.disabled) departed.push(id);
  }
  return departed;
}
