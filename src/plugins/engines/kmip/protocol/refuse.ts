import { pluginError } from '../../../../vault/index.ts';
import type { resultReasons } from './constants.ts';

/** Fails an operation with a Result Reason. The message is audited, so it must not contain a client's values. */
export function refuse(reason: keyof typeof resultReasons, message: string): never {
  throw pluginError('kmip.refused', message, { details: { reason } });
}
