import { invalidRequest } from '../../../lib/index.ts';
import {
  type AiAgentEntity,
  aiAgentById,
  aiAgentByName,
  ceilingOf,
  dropAiAgent,
  isAgent,
} from '../../identity/ai-agents.ts';
import { putEntity, readEntity } from '../../identity/entities.ts';
import { identityArea, identityKind } from '../../identity/identity-records.ts';
import { foldedName } from '../../identity/names.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import { pageOfItems } from '../../plugin/messages/page-of-items.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { RequestScope } from '../../plugin/operations/other-paths.ts';
import { text } from '../../plugin/operations/path-template.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import * as messages from './agent-messages.ts';
import { changeAiAgent } from './change-agent.ts';

const { namedBy, REGISTER } = messages;
type Named = Partial<MessageOf<typeof messages.named>>;

/** Operations on registrations, which say what an agent is for and limit what it may do. */
export function aiAgentOperations(): readonly Operation[] {
  return [
    ...putOperations(),
    defineOperation({
      name: 'registry.getAgent',
      summary: 'Shows the registration of an AI agent',
      pathTemplate: namedBy.id,
      namedBy,
      knownAs,
      capability: 'read',
      request: messages.named,
      response: messages.agent,
      run: {
        kind: 'read',
        handle(c, request) {
          const found = find(c, request);
          if (found === undefined) throw notFound();
          const { agent, id } = found;
          return {
            ...agent,
            entityId: id,
            ceilingPolicies: ceilingOf(agent),
            ownCeilingPolicies: agent.ceilingPolicies,
          };
        },
      },
    }),
    defineOperation({
      name: 'registry.deleteAgent',
      summary:
        'Deletes the registration of an AI agent, revokes its tokens, and refuses its logins',
      pathTemplate: namedBy.id,
      namedBy: { id: namedBy.id, displayName: namedBy.displayName },
      knownAs,
      capability: 'delete',
      request: messages.namedForDeletion,
      response: messages.change,
      run: {
        kind: 'write',
        handle(c, request) {
          const found = find(c, request);
          if (found !== undefined) dropAiAgent(c.storage, c.namespace.uuid, found, c.nowMs);
          return {};
        },
      },
    }),
    releaseOperation(),
    listOperation('registry.listAgents', 'id'),
    listOperation('registry.listAgentNames', 'displayName'),
  ];
}

/** The operations that register an agent. They differ only in their paths, which policies distinguish. */
function putOperations(): readonly Operation[] {
  const alsoAt = [REGISTER, namedBy.id, namedBy.displayName];
  const common = { alsoAt, knownAs, capability: 'update', addsData: true } as const;
  return [
    defineOperation({
      ...common,
      name: 'registry.register',
      summary: 'Registers an entity as an AI agent, or changes the registration with the given id',
      pathTemplate: REGISTER,
      request: messages.putRequest,
      response: messages.made,
      run: {
        kind: 'write',
        handle: (c, request) => changeAiAgent(c, request, byId(c, request.id)),
      },
    }),
    defineOperation({
      ...common,
      name: 'registry.putAgentById',
      summary: 'Changes the registration of an AI agent, by its id',
      pathTemplate: namedBy.id,
      request: messages.putRequest,
      response: messages.made,
      run: {
        kind: 'write',
        handle(c, request) {
          const found = byId(c, request.id);
          if (found === undefined) throw notFound();
          return changeAiAgent(c, request, found);
        },
      },
    }),
    defineOperation({
      ...common,
      name: 'registry.putAgentByName',
      summary: 'Registers an AI agent under a name, or changes its registration',
      pathTemplate: namedBy.displayName,
      setting: {
        readBy: 'registry.getAgent',
        deletedBy: 'registry.deleteAgent',
        alsoChangedBy: ['registry.register', 'registry.putAgentById'],
        writtenAs: ({ ownCeilingPolicies }) => ({ ceilingPolicies: ownCeilingPolicies }),
        refersTo: { entityId: 'identity.putEntityByName' },
        targetOf(c, { id, displayName }) {
          const found = find(c, { id: text(id), displayName: text(displayName).trim() });
          return found && { id: '', displayName: found.agent.displayName, entityId: '' };
        },
      },
      request: messages.putByNameRequest,
      response: messages.made,
      run: {
        kind: 'write',
        handle: (c, request) =>
          changeAiAgent(
            c,
            request,
            aiAgentByName(c.storage, c.namespace.uuid, request.displayName),
          ),
      },
    }),
  ];
}

function releaseOperation(): Operation {
  return defineOperation({
    name: 'registry.release',
    summary: 'Lets an entity whose registration was deleted log in again, without a ceiling',
    pathTemplate: 'agent-registry/release',
    capability: 'update',
    request: messages.releaseRequest,
    response: messages.change,
    run: {
      kind: 'write',
      handle({ storage, namespace: { uuid } }, { entityId }) {
        const entity = entityId === '' ? undefined : readEntity(storage, uuid, entityId);
        if (entity === undefined)
          throw invalidRequest('Cannot release the AI agent: no entity has this entity_id');
        if (isAgent(entity))
          throw invalidRequest('Cannot release the AI agent: delete its registration first');
        putEntity(storage, uuid, { ...entity, releasedFromMs: entity.agentUntilMs }, entity);
        return {};
      },
    },
  });
}

function listOperation(name: string, by: 'id' | 'displayName'): Operation {
  const kind = by === 'id' ? identityKind.agent : identityKind.agentName;
  return defineOperation({
    name,
    summary: `Lists the registered AI agents by ${by === 'id' ? 'id' : 'name'}`,
    pathTemplate: messages.LISTS[by],
    capability: 'list',
    http: { keyedBy: by },
    request: messages.listRequest,
    response: messages.listResponse,
    run: {
      kind: 'read',
      handle({ storage, namespace: { uuid } }, request) {
        const page = by === 'id' ? request : { ...request, after: foldedName(request.after) };
        return pageOfItems(storage, identityArea(uuid, kind), page, (key) => {
          const find = by === 'id' ? aiAgentById : aiAgentByName;
          return find(storage, uuid, key)?.agent;
        });
      },
    },
  });
}

/** Finds an agent by the id of its registration. @throws StrongroomError `registry.not-found` */
function byId(c: ReadContext, id: string): AiAgentEntity | undefined {
  const found = id === '' ? undefined : aiAgentById(c.storage, c.namespace.uuid, id);
  if (id !== '' && found === undefined) throw notFound();
  return found;
}

function find(
  { storage, namespace: { uuid } }: Pick<ReadContext, 'storage' | 'namespace'>,
  { id = '', displayName = '', entityId = '' }: Named,
): AiAgentEntity | undefined {
  if (id !== '') return aiAgentById(storage, uuid, id);
  if (displayName !== '') return aiAgentByName(storage, uuid, displayName);
  const entity = entityId === '' ? undefined : readEntity(storage, uuid, entityId);
  return isAgent(entity) ? entity : undefined;
}

/** Returns all names of an agent, so that a rule that denies one of them also denies the others. */
function knownAs(request: Named, { storage, namespace }: RequestScope) {
  const found = find({ storage, namespace }, request);
  return {
    id: found?.agent.id ?? null,
    displayName: found?.agent.displayName ?? null,
    entityId: found?.id ?? null,
  };
}

function notFound() {
  return pluginError('registry.not-found', 'Cannot find the AI agent: it is not registered here');
}
