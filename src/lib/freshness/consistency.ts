import { unreachable } from '../errors/invariant.ts';
import { invalidRequest } from '../errors/strongroom-error.ts';

/** How fresh a read must be. */
export type Consistency =
  | { readonly kind: 'linearizable' }
  | {
      readonly kind: 'at-least';
      readonly revision: number;
      /** Set inside a node by code that checks the state's age itself. */
      readonly ignoresAge?: true;
    }
  | { readonly kind: 'bounded'; readonly stalenessMs: number }
  | { readonly kind: 'eventual' };

/** How current a node's state is. */
export interface StateAge {
  /** The state has everything that was committed this long ago; infinite if that is unknown. */
  readonly ageMs: number;
  /** The node has had no current proof for some seconds: it is cut off, has no leader, or is catching up. */
  readonly inOutage: boolean;
  /** No leader has confirmed anything for longer than elections take, so waiting for one is pointless. */
  readonly isCutOff?: boolean;
}

/** Reads "linearizable", "revision:N", "bounded:MS" or "eventual". @throws `request.invalid` */
export function parseConsistency(text: string, source = 'consistency'): Consistency {
  if (text === 'linearizable' || text === 'eventual') return { kind: text };
  const [, kind, digits] = /^(revision|bounded):(\d{1,16})$/.exec(text) ?? [];
  const value = Number(digits);
  if (kind === undefined || !Number.isSafeInteger(value))
    throw invalidRequest(
      `Invalid ${source}: use "linearizable", "revision:N", "bounded:MS" or "eventual", where N and MS are whole numbers below 2^53`,
    );
  return kind === 'revision'
    ? { kind: 'at-least', revision: value }
    : { kind: 'bounded', stalenessMs: value };
}

/** Formats a read consistency as the text of its header, such as "revision:7". */
export function formatConsistency(consistency: Consistency): string {
  switch (consistency.kind) {
    case 'linearizable':
    case 'eventual':
      return consistency.kind;
    case 'at-least':
      return `revision:${consistency.revision}`;
    case 'bounded':
      return `bounded:${consistency.stalenessMs}`;
    default:
      return unreachable(consistency);
  }
}

/** The consistency in STRONGROOM_CONSISTENCY, if it is set. @throws `request.invalid` */
export function consistencyIn(
  env: Readonly<Record<string, string | undefined>>,
): Consistency | undefined {
  const text = env['STRONGROOM_CONSISTENCY']?.trim();
  return text ? parseConsistency(text, 'STRONGROOM_CONSISTENCY') : undefined;
}

/** The header or metadata that requests a consistency. */
export function consistencyHeader(consistency: Consistency | undefined): Record<string, string> {
  return consistency === undefined
    ? {}
    : { 'x-strongroom-consistency': formatConsistency(consistency) };
}
