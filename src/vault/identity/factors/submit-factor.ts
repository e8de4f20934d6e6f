import type { Uuid } from '../../../barrier/index.ts';
import { stepOfCode } from '../../../lib/index.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import { putSecret, readMethod, readSecret } from './factor-records.ts';

/** How long a person is refused after too many wrong codes, whatever address they use. */
const PAUSE_MS = 15 * 60_000;

export type FactorVerdict = 'right' | 'wrong' | 'paused';

/**
 * Checks a code of a person's second factor. The count of failures is written in the same transaction, which must be
 * committed whatever the verdict is.
 */
export function submitFactor(
  storage: StorageTransaction,
  request: {
    readonly namespace: Uuid;
    readonly method: string;
    readonly entity: string;
    readonly code: string;
    readonly nowMs: number;
  },
): FactorVerdict {
  const { namespace, method, entity, code, nowMs } = request;
  const found = readMethod(storage, namespace, method);
  const secret = readSecret(storage, namespace, method, entity);
  if (found === undefined || secret === undefined) return 'wrong';
  const isRested = nowMs - secret.lastFailureAtMs >= PAUSE_MS;
  const failures = isRested ? 0 : secret.failures;
  if (failures >= found.triesMax) return 'paused';
  const step = stepOfCode(new Uint8Array(Buffer.from(secret.key, 'base64')), code, secret.form, {
    nowMs,
    skew: found.skew,
    lastStep: secret.lastStep,
  });
  putSecret(
    storage,
    namespace,
    { method, entity },
    step === undefined
      ? { ...secret, failures: failures + 1, lastFailureAtMs: nowMs }
      : { ...secret, failures: 0, lastStep: step },
  );
  return step === undefined ? 'wrong' : 'right';
}
