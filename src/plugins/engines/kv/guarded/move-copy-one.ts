import { hex } from '../../../../lib/index.ts';
import type { ProcedureContext, StorageTransaction } from '../../../../vault/index.ts';
import type { RotationOrder } from '../../../account-rotation/index.ts';
import { moveOrCopySecret } from '../move-copy/move-copy-secret.ts';
import { isOfValueAlone, moveOrCopyValue } from '../move-copy/move-copy-value.ts';
import { moveRotation } from '../rotation/move-rotation.ts';
import { requireAsApproved } from './as-approved.ts';
import { type MoveOrCopy, requireMoveOrCopy } from './move-copy-rights.ts';

/**
 * Moves or copies one secret for a caller.
 * @param answer the response for a retry, if this completes the request.
 * @returns whether versions were left out of a copy.
 * @throws StrongroomError
 */
export async function moveOrCopyOne(
  context: ProcedureContext,
  order: RotationOrder,
  requested: Pick<MoveOrCopy, 'how' | 'from' | 'to'>,
  answer?: () => { readonly carried: number },
): Promise<boolean> {
  const { secrets, nowMs } = context;
  const { from, to } = requested;
  const task = { ...requested, nowMs, secrets };
  requireMoveOrCopy(task);
  const transact: ProcedureContext['transact'] = (run, options) =>
    context.transact((storage) => {
      requireAsApproved(storage, from, context.approvedRevision);
      return run(storage);
    }, options);
  if (isOfValueAlone(from, to)) {
    await transact((storage) => moveOrCopyValue(storage, task), answer && { answer });
    return false;
  }
  const withRotation = (storage: StorageTransaction) => {
    // Moving a rotation needs the right to set one at the new path, because its hook gets that path and may rely on it.
    secrets.require(to, { as: 'putRotation', creates: true });
    moveRotation(order, storage, from, to);
  };
  return await moveOrCopySecret(
    { ...task, id: hex(context.random.bytes(8)), moveRotation: withRotation },
    transact,
    answer,
  );
}
