import type { Operation } from './define-operation.ts';

/** The write that replaces a read which returned `NEEDS_WRITE`. Other operations are returned unchanged. */
export function writingRead(operation: Operation): Operation {
  const { run } = operation;
  if (run.kind !== 'read') return operation;
  // Many requests may wait for the same change, so they must not run one after the other.
  if (run.procedure !== undefined)
    return {
      ...operation,
      makesNew: true,
      run: { kind: 'procedure', handle: run.procedure.bind(run) },
    };
  if (run.write === undefined) return operation;
  return { ...operation, run: { kind: 'write', handle: run.write.bind(run) } };
}
