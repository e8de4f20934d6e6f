import { parseConsistency, unreachable } from '../../lib/index.ts';
import type { Input, messages } from '../../lib/wire/index.ts';
import type { Consistency } from '../../vault/index.ts';

/** Decodes the read consistency of a pipelined call. Undefined if the call names none. @throws `request.invalid` */
export function consistencyOf(message: messages.Consistency): Consistency | undefined {
  if (message.linearizable === true) return { kind: 'linearizable' };
  if (message.eventual === true) return { kind: 'eventual' };
  const { atLeastRevision, boundedStalenessMs } = message;
  if (atLeastRevision !== undefined) return parseConsistency(`revision:${atLeastRevision}`);
  if (boundedStalenessMs !== undefined) return parseConsistency(`bounded:${boundedStalenessMs}`);
  return undefined;
}

/** Encodes a read consistency for a pipelined call. */
export function consistencyMessage(consistency: Consistency): Input<messages.Consistency> {
  switch (consistency.kind) {
    case 'linearizable':
      return { linearizable: true };
    case 'eventual':
      return { eventual: true };
    case 'at-least':
      return { atLeastRevision: consistency.revision };
    case 'bounded':
      return { boundedStalenessMs: consistency.stalenessMs };
    default:
      return unreachable(consistency);
  }
}
