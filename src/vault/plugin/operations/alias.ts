import type { Operation } from './define-operation.ts';

/** The same operation under another name and policy path, for policies that were written for Vault. */
export function alias(operation: Operation, name: string, pathTemplate: string): Operation {
  const { namedBy: _, ...same } = operation;
  const summary = `${same.summary} (\`${same.name}\` under the path \`${pathTemplate}\`)`;
  return {
    ...same,
    name,
    summary,
    pathTemplate,
    setting: undefined,
    policyPath: () => pathTemplate,
  };
}
