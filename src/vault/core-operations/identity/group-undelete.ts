import { readEntity } from '../../identity/entities.ts';
import { groupIdOfName, readGroup } from '../../identity/groups.ts';
import { text } from '../../plugin/operations/path-template.ts';
import type { Setting } from '../../plugin/settings/setting.ts';

/** A group returns with its id, which policies and assignments may name. */
export const groupUndelete: NonNullable<Setting['undelete']> = {
  save({ storage, namespace: { uuid } }, { name }) {
    const id = groupIdOfName(storage, uuid, text(name));
    const group = id === undefined ? undefined : readGroup(storage, uuid, id);
    return { id, parents: group?.parents, alias: group?.alias?.name };
  },
  adapt({ storage, namespace: { uuid } }, values, { parents, alias }) {
    const entities = textsIn(values['memberEntityIds']);
    const groups = textsIn(values['memberGroupIds']);
    // Offboarding could not take a person out of a group that was deleted at the time.
    const memberEntityIds = entities.filter((id) => {
      const entity = readEntity(storage, uuid, id);
      return entity?.id === id && !entity.disabled;
    });
    const memberGroupIds = groups.filter((id) => readGroup(storage, uuid, id) !== undefined);
    const leftOut =
      entities.length + groups.length - memberEntityIds.length - memberGroupIds.length;
    // These grant access, and need rights at other paths.
    const warnings = textsIn(parents).map((id) => `It is no longer a member of the group ${id}`);
    if (alias !== undefined) warnings.push(`Its alias "${text(alias)}" must be created again`);
    if (leftOut > 0)
      warnings.push(`Members that are deleted, merged or disabled were left out: ${leftOut}`);
    return { values: { memberEntityIds, memberGroupIds }, warnings };
  },
};

function textsIn(list: unknown): readonly string[] {
  return Array.isArray(list) ? list.map(text) : [];
}
