import type { Uuid } from '../../barrier/index.ts';
import { DEFAULT_CEILING_POLICY_NAME, DEFAULT_POLICY_NAME } from '../policy/default-policies.ts';
import { encodeRecord } from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { idAt, putEntity, readEntity } from './entities.ts';
import {
  type AiAgentRecord,
  type EntityRecord,
  identityArea,
  identityKind,
} from './identity-records.ts';
import { foldedName } from './names.ts';

/** An entity that is registered as an agent. */
export type AiAgentEntity = EntityRecord & { readonly agent: AiAgentRecord };

const DEFAULT_CEILING: readonly string[] = [DEFAULT_POLICY_NAME, DEFAULT_CEILING_POLICY_NAME];

/** All policies that limit an agent. */
export function ceilingOf(agent: AiAgentRecord): readonly string[] {
  const { ceilingPolicies, noDefaultCeilingPolicy } = agent;
  const defaults = noDefaultCeilingPolicy ? [] : DEFAULT_CEILING;
  return [...new Set([...ceilingPolicies, ...defaults])];
}

/** The agent that is registered under an id. */
export function aiAgentById(
  storage: StorageView,
  namespace: Uuid,
  id: string,
): AiAgentEntity | undefined {
  const found = aiAgentAt(storage, namespace, identityArea(namespace, identityKind.agent), id);
  return found?.agent.id === id ? found : undefined;
}

/** The agent that is registered under a name, ignoring case. */
export function aiAgentByName(
  storage: StorageView,
  namespace: Uuid,
  name: string,
): AiAgentEntity | undefined {
  const folded = foldedName(name);
  const area = identityArea(namespace, identityKind.agentName);
  const found = aiAgentAt(storage, namespace, area, folded);
  return found !== undefined && foldedName(found.agent.displayName) === folded ? found : undefined;
}

export function isAgent(entity: EntityRecord | undefined): entity is AiAgentEntity {
  return entity?.agent !== undefined;
}

/** Registers an entity as an agent, or changes its registration. */
export function putAiAgent(
  storage: StorageTransaction,
  namespace: Uuid,
  entity: EntityRecord,
  agent: AiAgentRecord,
): void {
  if (entity.agent !== undefined) dropAiAgentIndex(storage, namespace, entity.agent);
  putEntity(storage, namespace, { ...entity, agent }, entity);
  const found = encodeRecord({ id: entity.id });
  storage.put(identityArea(namespace, identityKind.agent), [agent.id], found);
  const names = identityArea(namespace, identityKind.agentName);
  storage.put(names, [foldedName(agent.displayName)], found);
}

/** Deletes the registration of an agent. Its entity remains, but is stopped, and loses its present tokens for good. */
export function dropAiAgent(
  storage: StorageTransaction,
  namespace: Uuid,
  entity: AiAgentEntity,
  nowMs: number,
): void {
  const { agent, ...rest } = entity;
  dropAiAgentIndex(storage, namespace, agent);
  putEntity(
    storage,
    namespace,
    { ...rest, agentUntilMs: nowMs, releasedFromMs: undefined },
    entity,
  );
}

export function dropAiAgentIndex(
  storage: StorageTransaction,
  namespace: Uuid,
  { id, displayName }: AiAgentRecord,
): void {
  storage.delete(identityArea(namespace, identityKind.agent), [id]);
  storage.delete(identityArea(namespace, identityKind.agentName), [foldedName(displayName)]);
}

function aiAgentAt(
  storage: StorageView,
  namespace: Uuid,
  area: ReturnType<typeof identityArea>,
  key: string,
): AiAgentEntity | undefined {
  const id = idAt(storage, area, [key]);
  const entity = id === undefined ? undefined : readEntity(storage, namespace, id);
  return isAgent(entity) ? entity : undefined;
}
