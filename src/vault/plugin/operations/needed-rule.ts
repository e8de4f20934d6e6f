import type { Payload } from '../../../lib/index.ts';
import { absent } from '../messages/message.ts';
import type { Operation } from './define-operation.ts';

export interface NeededRule {
  readonly path: string;
  readonly capabilities: readonly string[];
}

/** The policy rule that a request needs, if any. NaN means any number, which is "+" in policies. */
export function neededRule(operation: Operation, payload: Payload): NeededRule | undefined {
  const { capability } = operation;
  if (operation.access === 'anonymous' || capability === 'none') return undefined;
  const request = Object.fromEntries(
    Object.entries(operation.request).map(([name, field]) => {
      const input = payload[name] ?? absent(field);
      return [name, Number.isNaN(input) ? '+' : input];
    }),
  );
  const wanted = capability === 'create-or-update' ? ['create', 'update'] : [capability];
  const isSudo = operation.needsSudo(request) || operation.requestsSudo(request);
  return {
    path: operation.policyPath(request),
    capabilities: isSudo ? [...wanted, 'sudo'] : wanted,
  };
}
