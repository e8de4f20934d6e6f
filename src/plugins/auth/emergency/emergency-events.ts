import {
  type MountRef,
  type Step,
  type StepEvent,
  StepNotifier,
  type StorageTransaction,
  stateOfRequest,
} from '../../../vault/index.ts';
import { type EmergencyRequest, kinds, readRequest } from './records.ts';

/** An event about a request for a role. */
export interface EmergencyEvent extends StepEvent {
  /** The path of the auth method, such as "auth/emergency". */
  readonly mount: string;
  readonly role: string;
  readonly approvals: number;
}

export const notifier = new StepNotifier<EmergencyEvent>(kinds, (storage, mount, id) => {
  const request = readRequest({ storage, mount }, id);
  return request !== undefined && stateOfRequest(request, false) === 'to-review';
});

/** Records an event in the transaction that causes it. `to-review` is due when the role's token expires. */
export function noteStep(
  c: { readonly storage: StorageTransaction; readonly mount: MountRef },
  event: Step,
  id: string,
  request: EmergencyRequest,
  atMs: number,
): void {
  const { name, approvals } = request.role;
  notifier.note(c, event, request, { id, mount: c.mount.path, role: name, approvals, atMs });
}
