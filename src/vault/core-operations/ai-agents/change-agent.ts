import { invalidRequest, newUuid, type StrongroomError } from '../../../lib/index.ts';
import { type AiAgentEntity, aiAgentByName, putAiAgent } from '../../identity/ai-agents.ts';
import { readEntity } from '../../identity/entities.ts';
import type { AiAgentRecord, EntityRecord } from '../../identity/identity-records.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import type { WriteContext } from '../../plugin/operations/contexts.ts';
import { ROOT_POLICY_NAME } from '../../policy/default-policies.ts';
import { checkPolicyName } from '../../policy/policy-name.ts';
import { SEGMENT_BYTES_MAX } from '../../storage/paths.ts';
import type { putByNameRequest } from './agent-messages.ts';

/** Registers an agent, or applies what a request changes. @throws StrongroomError `request.invalid` */
export function changeAiAgent(
  c: WriteContext,
  request: MessageOf<typeof putByNameRequest>,
  before: AiAgentEntity | undefined,
): { readonly id: string; readonly displayName: string } {
  const { storage, namespace, nowMs, random } = c;
  const entity = before ?? newAiAgent(c, request.entityId);
  if (before !== undefined && !['', before.id, ...before.mergedIds].includes(request.entityId))
    throw invalid('entity_id cannot be changed: delete the registration and register the other');
  const displayName =
    request.displayName === '' ? before?.agent.displayName : checkDisplayName(request.displayName);
  if (displayName === undefined) throw invalid("'display_name' must be provided");
  const holder = aiAgentByName(storage, namespace.uuid, displayName);
  if (holder !== undefined && holder.id !== entity.id)
    throw invalid('another AI agent has this display_name');
  const agent: AiAgentRecord = {
    id: before?.agent.id ?? newUuid(random),
    displayName,
    description: request.description ?? before?.agent.description ?? '',
    owner: request.owner ?? before?.agent.owner ?? '',
    ceilingPolicies:
      ceilingPolicies(request.ceilingPolicies?.items) ?? before?.agent.ceilingPolicies ?? [],
    noDefaultCeilingPolicy:
      request.noDefaultCeilingPolicy ?? before?.agent.noDefaultCeilingPolicy ?? false,
    optionalAuthorizationDetails:
      request.optionalAuthorizationDetails ?? before?.agent.optionalAuthorizationDetails ?? false,
    createdAtMs: before?.agent.createdAtMs ?? nowMs,
    updatedAtMs: nowMs,
  };
  putAiAgent(storage, namespace.uuid, entity, agent);
  return { id: agent.id, displayName };
}

function newAiAgent({ storage, namespace }: WriteContext, entityId: string): EntityRecord {
  if (entityId === '') throw invalid("'entity_id' must be provided");
  const entity = readEntity(storage, namespace.uuid, entityId);
  if (entity === undefined) throw invalid('there is no entity with this entity_id');
  if (entity.agent === undefined) return entity;
  throw invalid(
    `the entity is already registered, as "${entity.agent.displayName}"; change that registration by its id`,
  );
}

/** Validates an agent's display name. It may have a "/", because only lookups by name use it in a path. */
function checkDisplayName(input: string): string {
  const name = input.trim().normalize('NFC');
  const isValid = name !== '' && name !== '.' && name !== '..' && !/\p{Cc}/u.test(name);
  if (isValid && Buffer.byteLength(name.toLowerCase()) <= SEGMENT_BYTES_MAX) return name;
  throw invalid(
    `display_name must have no control characters, and at most ${SEGMENT_BYTES_MAX} bytes`,
  );
}

/** Validates the ceiling policies, and preserves their order, because clients compare the list with their own. */
function ceilingPolicies(input: readonly string[] | undefined): readonly string[] | undefined {
  if (input === undefined) return undefined;
  const names = input.map((name) => name.trim().toLowerCase()).filter((name) => name !== '');
  if (names.includes(ROOT_POLICY_NAME)) throw invalid('ceiling_policies cannot contain root');
  for (const name of names) checkPolicyName(name, 'ceiling_policies');
  return [...new Set(names)];
}

function invalid(why: string): StrongroomError {
  return invalidRequest(`Cannot register the AI agent: ${why}`);
}
