/** A leader of an earlier release drops the fields that it doesn't know, such as the name constraints of a CA. */
import { type Payload, StrongroomError } from '../../../lib/index.ts';
import { isEmpty, type OperationFace } from '../../../vault/index.ts';

export function hasVitalField(operation: OperationFace | undefined, payload: Payload): boolean {
  return Object.keys(payload).some(
    (name) => operation?.request[name]?.isVital && !isEmpty(payload[name]),
  );
}

/** @throws StrongroomError `cluster.change-refused` */
export function requireSameVersion(own: string, ofLeader: string): void {
  if (own === ofLeader) return;
  throw new StrongroomError(
    'cluster.change-refused',
    `Cannot forward the request: the leader runs ${ofLeader}, which may ignore some of its fields. Update all nodes first`,
  );
}
