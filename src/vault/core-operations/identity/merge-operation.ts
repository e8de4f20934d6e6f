import { readEntity } from '../../identity/entities.ts';
import { mergeEntities } from '../../identity/merge-entities.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import * as messages from './identity-messages.ts';
import { invalid, requireRightTo } from './identity-settings.ts';

export function mergeOperation(): Operation {
  return defineOperation({
    name: 'identity.mergeEntities',
    summary: 'Merges entities that are the same person',
    pathTemplate: 'identity/entity/merge',
    capability: 'update',
    request: messages.mergeRequest,
    response: messages.change,
    run: {
      kind: 'write',
      handle(c, { fromIds, toId, keptAliasIds }) {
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
        if (into !== undefined)
          mergeEntities(c.storage, c.namespace.uuid, { into, others, keptAliasIds }, c.nowMs);
        return {};
      },
    },
  });
}
