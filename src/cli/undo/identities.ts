/** An entity returns with a new id, so that its tokens stay invalid. So do external groups and MFA methods. */
import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { listAll } from '../requests/list-all.ts';
import { failure, take, type Undoing, unless } from './report.ts';
import { ALREADY_BACK, type Outcome } from './selection.ts';

export const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g;
const MFA_RULES = 'identity/mfa/login-enforcement/';
const POLICIES = 'sys/policies/acl/';

/** Reads the entity or group at the path of a history, or the one with this id. */
export function identityAt(cli: Cli, path: string, id = '') {
  const [, type, , ...name] = path.split('/');
  const operation = type === 'group' ? 'identity.getGroup' : 'identity.getEntity';
  return unless<ResponseOf<typeof operation>>(
    cli.call(operation, id ? { id } : { name: name.join('/') }),
    'identity.not-found',
  );
}

/** Gives returned entities and groups the aliases and memberships that their deletions have ended. */
export async function retie(
  { cli, report }: Undoing,
  deletions: readonly messages.SettingVersion[],
  renewed: (id: string) => string,
): Promise<void> {
  const returned = deletions.flatMap(({ path, ties }) =>
    ties
      ? { ...ties, path, id: renewed(ties.id), isGroup: path.startsWith('identity/group/') }
      : [],
  );
  const step = (way: string, write: () => Promise<object>) =>
    take(cli, way, write).catch((error) => failure(error, way));
  for (const { path, id, isGroup, groupIds } of returned)
    for (const groupId of groupIds.map(renewed)) {
      const write = () => join(cli, groupId, isGroup ? 'memberGroupIds' : 'memberEntityIds', id);
      report.add(cli, path, await step(`add it to the group ${groupId}`, write));
    }
  const outdated = [
    ...(await outdatedRules(cli, deletions, renewed)),
    ...(await outdatedPolicies(cli, deletions, renewed)),
  ];
  for (const path of outdated)
    report.add(cli, path, ['left', 'replace any old ids of entities and groups there']);
  // A group or its parent can deny access, so nobody may log in before all of them are back.
  const isIncomplete =
    outdated.length > 0 ||
    report.items.some(
      ({ namespace, path, result }) =>
        namespace === cli.namespace &&
        /^identity\/(?:entity|group)\//.test(path) &&
        ['failed', 'waiting'].includes(result),
    );
  for (const { path, id, isGroup, aliases } of returned)
    for (const [mountAccessor, name] of Object.entries(aliases)) {
      const put = isGroup ? 'identity.putGroupAlias' : 'identity.putEntityAlias';
      const write = () => cli.call(put, { mountAccessor, name, canonicalId: id, cas: 0 });
      const way = `create its alias at ${mountAccessor}`;
      if (isIncomplete)
        report.add(cli, path, [
          'left',
          `${way} yourself, once its groups and restrictions are back`,
        ]);
      else report.add(cli, path, await step(`${way}, without custom metadata`, write));
    }
}

/** The paths of the MFA rules that name an entity or group by the id that it has lost. */
async function outdatedRules(
  cli: Cli,
  deletions: readonly messages.SettingVersion[],
  renewed: (id: string) => string,
): Promise<readonly string[]> {
  const isLost = (id: string) => renewed(id) !== id;
  if (!deletions.some(({ ties }) => ties && isLost(ties.id))) return [];
  const listed = await unless(cli.call('mfa.listRules', {}), 'auth.permission-denied');
  if (listed === undefined) return [MFA_RULES];
  return listed.rules
    .filter(({ groupIds, entityIds }) => [...groupIds, ...entityIds].some(isLost))
    .map(({ name }) => MFA_RULES + name);
}

/** The paths of the policies whose templates name a group by its previous id. */
async function outdatedPolicies(
  cli: Cli,
  deletions: readonly messages.SettingVersion[],
  renewed: (id: string) => string,
): Promise<readonly string[]> {
  const templates = deletions.flatMap(({ path, ties }) =>
    ties && path.startsWith('identity/group/') && renewed(ties.id) !== ties.id
      ? `identity.groups.ids.${ties.id}`
      : [],
  );
  if (templates.length === 0) return [];
  const find = async () => {
    const found: string[] = [];
    const { names } = await listAll(cli, 'policy.list', {}, 'names');
    for (const name of names) {
      const read = cli.call('policy.get', { name });
      const { policy = '' } = (await unless(read, 'policy.protected', 'policy.not-found')) ?? {};
      if (templates.some((one) => policy.includes(one))) found.push(POLICIES + name);
    }
    return found;
  };
  return (await unless(find(), 'auth.permission-denied')) ?? [POLICIES];
}

/** Names the ties that a returned entity or group lacks. They are not added, because somebody may have removed them since. */
export async function checkTies(
  cli: Cli,
  { path, ties }: messages.SettingVersion,
  renewed: (id: string) => string,
): Promise<Outcome> {
  const now = await identityAt(cli, path);
  if (now === undefined || ties === undefined) return ['left', 'it was deleted again'];
  const aliases = 'aliases' in now ? now.aliases : [now.alias];
  const groupIds = 'aliases' in now ? now.directGroupIds : now.parentGroupIds;
  const missing = [
    ...ties.groupIds.map(renewed).filter((id) => !groupIds.includes(id)),
    ...Object.keys(ties.aliases).filter((at) => !aliases.some((one) => one?.mountAccessor === at)),
  ];
  if (missing.length === 0) return ALREADY_BACK;
  return ['left', `it is back, but lacks these groups and aliases: ${missing.join(', ')}`];
}

/** The ids of the namespace's entities that may write under a name; undefined if the caller may not list them. */
export async function entitiesNamed(cli: Cli, name: string) {
  const listed = await unless(
    listAll(cli, 'identity.listEntities', {}, 'items'),
    'auth.permission-denied',
  );
  const ids: string[] = [];
  for (const { key: id, ...entity } of listed?.items ?? []) {
    const [alias] = entity.name.startsWith('entity_') ? entity.aliases : [];
    if (alias?.mountType === 'approle') {
      const found = await unless(cli.call('identity.getEntity', { id }), 'auth.permission-denied');
      if (found === undefined || found.aliases[0]?.metadata['role_name'] === name) ids.push(id);
    } else if ((alias ?? entity).name === name) ids.push(id);
  }
  return listed && ids;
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
