import { createHash, timingSafeEqual } from 'node:crypto';
import { fromHex } from '../../../lib/index.ts';
import {
  type ApprovableRequest,
  type MessageOf,
  MountRecords,
  type NamespaceRef,
  type Participant,
  type ReadsMount,
  type RequestState,
  ROOT_NAMESPACE,
  stateOfRequest,
} from '../../../vault/index.ts';
import type { roleFields } from './messages.ts';

/** The kinds of records. They are stored on disk, so never renumber them. */
export const kinds = { role: 1, request: 2, step: 3, notice: 4 } as const;

/** Policies for an emergency, and the number of people who must approve their use. */
export type Role = MessageOf<typeof roleFields>;

export interface EmergencyRequest extends ApprovableRequest {
  /** A copy of the role at the time of the request, because nobody has approved later changes. */
  readonly role: Role & { readonly name: string };
  /** Hash of the key that the requester has to present. */
  readonly keyHash: string;
}

/** Returns the current id of an entity; undefined if it is disabled or deleted. */
export type FindActive = (namespace: NamespaceRef['uuid'], entityId: string) => string | undefined;

/** Returns the namespace of a person's entity. If the record lacks it, this is the mount's namespace or the root. */
export function namespaceOf(
  { entityId, namespaceId }: Participant,
  { uuid: here }: Pick<NamespaceRef, 'uuid'>,
  find: FindActive,
): NamespaceRef['uuid'] {
  if (namespaceId !== undefined) return fromHex(namespaceId);
  return find(here, entityId) === undefined ? ROOT_NAMESPACE : here;
}

/**
 * The state of a request. Approvals by people who have left since don't count, and requesters who have left get
 * nothing.
 */
export function stateOf(
  request: EmergencyRequest,
  here: Pick<NamespaceRef, 'uuid'>,
  find: FindActive,
): RequestState {
  const idOf = (person: Participant) => find(namespaceOf(person, here, find), person.entityId);
  const requester = idOf(request.asked);
  const others = new Set(request.approved.map(idOf));
  others.delete(undefined);
  others.delete(requester);
  return stateOfRequest(request, requester !== undefined && others.size >= request.role.approvals);
}

/** Whether an emergency request can still be approved or used. */
export function isOpen(request: EmergencyRequest): boolean {
  return ['waiting', 'approved'].includes(stateOfRequest(request, false));
}

export const emergencyRequests = new MountRecords<EmergencyRequest>(kinds.request);

export function readRequest(c: ReadsMount, id: string): EmergencyRequest | undefined {
  return /^[\w-]{1,64}$/.test(id) ? emergencyRequests.read(c, id) : undefined;
}

export function hashOfKey(key: string): string {
  return createHash('sha256').update(key).digest('base64url');
}

export function isKey(request: EmergencyRequest, key: string): boolean {
  return timingSafeEqual(Buffer.from(hashOfKey(key)), Buffer.from(request.keyHash));
}
