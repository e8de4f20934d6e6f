import { hex } from '../../../../lib/index.ts';
import type { ProcedureContext, StorageTransaction } from '../../../../vault/index.ts';
import type { RotationOrder } from '../../../account-rotation/index.ts';
import { carrySecret } from '../carry/carry-secret.ts';
import { carryValue, isOfValueAlone } from '../carry/carry-value.ts';
import { moveRotation } from '../rotation/move-rotation.ts';
import { requireAsApproved } from './as-approved.ts';
import { type Carry, requireCarrying } from './carry-rights.ts';

/**
 * Moves or copies one secret for a caller.
 * @param answer the response for a retry, if this completes the request.
 * @returns whether versions were left out of a copy.
 * @throws StrongroomError
 */
export async function carryOne(
  context: ProcedureContext,
  order: RotationOrder,
  requested: Pick<Carry, 'how' | 'from' | 'to'>,
  answer?: () => { readonly carried: number },
): Promise<boolean> {
  const { secrets, nowMs } = context;
  const { from, to } = requested;
  const carry = { ...requested, nowMs, secrets };
  requireCarrying(carry);
  const transact: ProcedureContext['transact'] = (run, options) =>
    context.transact((storage) => {
      requireAsApproved(storage, from, context.approvedRevision);
      return run(storage);
    }, options);
  if (isOfValueAlone(from, to)) {
    await transact((storage) => carryValue(storage, carry), answer && { answer });
    return false;
  }
  const withRotation = (storage: StorageTransaction) => {
    // Moving a rotation needs the right to set one at the new path, because its hook gets that path and may rely on it.
    secrets.require(to, { as: 'putRotation', creates: true });
    moveRotation(order, storage, from, to);
  };
  return await carrySecret(
    { ...carry, id: hex(context.random.bytes(8)), moveRotation: withRotation },
    transact,
    answer,
  );
}
