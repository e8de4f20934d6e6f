import type { Operation } from './define-operation.ts';

/** The same operation under another name and policy path, for policies that were written for Vault. */
export function alias(operation: Operation, name: string, pathTemplate: string): Operation {
  const { namedBy: _, ...same } = operation;
  return { ...same, name, pathTemplate, policyPath: () => pathTemplate };
}
