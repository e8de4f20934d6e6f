import { inSlices } from '../../../lib/index.ts';
import { readEntity } from '../../identity/entities.ts';
import { readGroup } from '../../identity/groups.ts';
import type { EntityRecord } from '../../identity/identity-records.ts';
import { identityOf } from '../../identity/known-identity.ts';
import { mergeEntities } from '../../identity/merge-entities.ts';
import type { WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { requesterOf } from '../../plugin/operations/requester.ts';
import { liftedDenial } from '../../policy/access-changes.ts';
import type { Acl } from '../../policy/acl.ts';
import { type AclSource, whenRulesReady } from '../../policy-store/acl-source.ts';
import * as messages from './identity-messages.ts';
import { invalid, requireRightTo } from './identity-settings.ts';

export function mergeOperation(acls: AclSource): Operation {
  return defineOperation({
    name: 'identity.mergeEntities',
    summary: 'Merges entities that are the same person',
    pathTemplate: 'identity/entity/merge',
    capability: 'update',
    request: messages.mergeRequest,
    response: messages.change,
    run: {
      kind: 'write',
      async handle(c, { fromIds, toId, keptAliasIds }) {
        if (toId === '') throw invalid('missing entity id to merge to');
        if (fromIds.length === 0) throw invalid('missing entity ids to merge from');
        if (fromIds.includes(toId))
          throw invalid('to_entity_id should not be among those to merge');
        const [into, ...others] = [toId, ...new Set(fromIds)].map((id) => {
          const found = readEntity(c.storage, c.namespace.uuid, id);
          if (found === undefined || found.id !== id)
            throw invalid(`entity id ${JSON.stringify(id)} to merge is invalid`);
          return found;
        });
        requireRightTo(c, [toId, ...fromIds]);
        if (into === undefined) return {};
        const merge = { into, others, keptAliasIds };
        const merged = mergeEntities(c.storage, c.namespace.uuid, merge, c.nowMs);
        const after = await rulesOf(c, acls, merged);
        for (const entity of [into, ...others]) {
          const before = await rulesOf(c, acls, entity);
          const path = await inSlices(liftedDenial(before, after), requesterOf(c));
          if (path !== undefined)
            throw invalid(
              `the merge would lift the denial of "${path}" for the entity ${entity.id}; change its policies first`,
            );
        }
        return {};
      },
    },
  });
}

/** The rules of an entity and its groups. A ceiling is left out, because no merge takes it away. */
function rulesOf(
  { storage, namespace }: WriteContext,
  acls: AclSource,
  entity: EntityRecord,
): Promise<Acl> {
  const { agent: _, ...identity } = identityOf(entity, (id) =>
    readGroup(storage, namespace.uuid, id),
  );
  return whenRulesReady(() => acls.aclOf(namespace, [], identity));
}
