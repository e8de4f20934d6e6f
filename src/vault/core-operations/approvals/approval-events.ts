import type { Uuid } from '../../../barrier/index.ts';
import { systemArea, systemKind } from '../../records/record-areas.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import { type ApprovalRequest, readApprovalRequest } from './approval-request.ts';
import { type Step, type StepEvent, StepNotifier } from './step-events.ts';

/** A notification about one request. It contains neither the path nor the value of a secret. */
interface ApprovalEvent extends StepEvent {
  readonly operation: string;
}

export const notifier = new StepNotifier<ApprovalEvent>(
  { step: systemKind.approvalStep, notice: systemKind.approvalNotice },
  (storage, mount, id) => {
    const { namespace } = mount.area(systemKind.askedRequest);
    const approval = readApprovalRequest(storage, namespace, id);
    return approval?.usedAtMs !== undefined && approval.reviewed === undefined;
  },
);

/** Records a step in the transaction that makes it. */
export function noteStep(
  storage: StorageTransaction,
  namespace: Uuid,
  event: Step,
  accessor: string,
  approval: ApprovalRequest,
  atMs: number,
): void {
  const mount = { area: (kind: number) => systemArea(namespace, kind as 19) };
  const { operation } = approval;
  notifier.note({ storage, mount }, event, approval, { id: accessor, operation, atMs });
}
