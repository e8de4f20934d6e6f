import type { Payload } from '../../../lib/index.ts';
import { DEFAULT_CEILING_POLICY_NAME, ROOT_POLICY_NAME } from '../../policy/default-policies.ts';
import { isPolicyName } from '../../policy/policy-name.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { systemArea, systemKind } from '../../records/record-areas.ts';
import type { StorageView } from '../../storage/storage.ts';
import type { WriteContext } from './contexts.ts';
import type { MessageSpec } from './operation.ts';
import type { BoundRun } from './operation-run.ts';

/** The names of all request fields that grant policies, or limit somebody with them. */
export const POLICY_FIELDS: readonly string[] = [
  'policies',
  'tokenPolicies',
  'allowedPolicies',
  'ceilingPolicies',
];
/** Policies that always exist, although they may not be stored. */
const BUILT_IN: readonly string[] = [ROOT_POLICY_NAME, DEFAULT_CEILING_POLICY_NAME];

/** Finds granted policies that don't exist yet. They allow nothing, which would surprise people. */
export function absentPolicies(
  storage: StorageView,
  { uuid }: NamespaceRef,
  names: readonly string[],
): readonly string[] {
  const area = systemArea(uuid, systemKind.policy);
  return names
    .filter(
      (name) => !BUILT_IN.includes(name) && !(isPolicyName(name) && storage.has(area, [name])),
    )
    .map((name) => `Policy "${name}" does not exist`);
}

export function isAboutAbsentPolicy(warning: string): boolean {
  return /^Policy ".*" does not exist$/.test(warning);
}

export function grantsPolicies(request: MessageSpec, { kind }: Pick<BoundRun, 'kind'>): boolean {
  return kind === 'write' && POLICY_FIELDS.some((name) => name in request);
}

/** Warns about policies that are granted but don't exist. */
export function warningOfAbsent(run: Extract<BoundRun, { readonly kind: 'write' }>): BoundRun {
  return {
    ...run,
    async handle(c: WriteContext, request: Payload) {
      const response = await run.handle(c, request);
      const absent = absentPolicies(c.storage, c.namespace, policiesIn(request));
      if (absent.length === 0) return response;
      const others = (response['warnings'] ?? []) as readonly string[];
      return { ...response, warnings: [...new Set([...others, ...absent])] };
    },
  };
}

function policiesIn(request: Payload): readonly string[] {
  const names = POLICY_FIELDS.flatMap((field) => {
    const value = request[field] as readonly string[] | { readonly items: readonly string[] };
    return value === undefined ? [] : 'items' in value ? value.items : value;
  });
  return [...new Set(names.map((name) => name.trim().toLowerCase()))].filter((name) => name !== '');
}
