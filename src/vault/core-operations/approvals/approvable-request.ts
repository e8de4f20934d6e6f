import { hex, type StrongroomError } from '../../../lib/index.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import type { Caller } from '../../records/caller.ts';
import { nameBehindChild, ownName } from '../../tokens/known-name.ts';

/** A person who requested, approved, refused or reviewed something. */
export interface Participant {
  readonly entityId: string;
  readonly name: string;
  readonly atMs: number;
  /** Hex id of the namespace that knows the entity; absent in older records. */
  readonly namespaceId?: string;
}

/** A request that others approve before it is used, and that someone reviews afterwards. */
export interface ApprovableRequest {
  readonly reason: string;
  readonly asked: Participant;
  readonly approved: readonly Participant[];
  readonly refused?: Participant;
  readonly usedAtMs?: number;
  readonly reviewed?: Participant & { readonly note: string };
}

export type RequestState = 'waiting' | 'approved' | 'refused' | 'to-review' | 'reviewed';

export function stateOfRequest(request: ApprovableRequest, isApproved: boolean): RequestState {
  if (request.reviewed !== undefined) return 'reviewed';
  if (request.usedAtMs !== undefined) return 'to-review';
  if (request.refused !== undefined) return 'refused';
  return isApproved ? 'approved' : 'waiting';
}

/** Says why a step isn't possible in this state, and what is. */
const STATES: Readonly<Record<RequestState, string>> = {
  waiting: 'others have to approve it first',
  approved: 'it was not used yet; refuse it if it should not be used',
  refused: 'it was refused, and must be requested again',
  'to-review': 'it was already used, and is waiting for review',
  reviewed: 'it was reviewed, and is closed',
};

/** The error for a step that isn't possible. @param type the plug-in's type, which starts the error code. */
export function notPossible(type: string, doing: string, why: string): StrongroomError {
  return pluginError(`${type}.not-possible`, `Cannot ${doing}: ${why}`);
}

/** Checks that a request's state allows a step. @throws StrongroomError `TYPE.not-possible` */
export function requireState(
  type: string,
  doing: string,
  state: RequestState,
  wanted: RequestState,
): void {
  if (state !== wanted) throw notPossible(type, doing, STATES[state]);
}

/**
 * The caller as a participant. A token without an entity is rejected, because someone with several tokens could approve
 * their own request.
 * @throws StrongroomError `TYPE.not-possible`
 */
export function participantOf(type: string, caller: Caller, atMs: number): Participant {
  const { record, identity, actor, namespace } = caller;
  if (record.entityId === undefined)
    throw notPossible(
      type,
      'take part',
      'this token belongs to no known person: log in as a person',
    );
  const name = nameBehindChild(record.displayName, identity) ?? ownName(caller);
  return {
    // After a merge, this is the entity that remains.
    entityId: identity?.id ?? record.entityId,
    name: actor === undefined ? name : `${name} (agent ${actor.name})`,
    atMs,
    namespaceId: hex(namespace.uuid),
  };
}

/** Fields of a participant in responses. */
export const participantFields = {
  entityId: { type: 'string', about: 'Who' },
  name: { type: 'string', about: 'The name, as the person knows it' },
  atMs: { type: 'uint64', about: 'When' },
  namespaceId: { type: 'string', about: 'Id of the namespace that knows the entity' },
} as const satisfies MessageSpec;

/** The progress of a request, as responses show it. */
export function describeProgress({ asked, approved, usedAtMs, reviewed }: ApprovableRequest) {
  return {
    asked,
    approved,
    usedAtMs: usedAtMs ?? 0,
    ...(reviewed === undefined ? {} : { reviewed, note: reviewed.note }),
  };
}
