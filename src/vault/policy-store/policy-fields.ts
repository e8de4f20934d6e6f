import { POLICY_BYTES_MAX } from '../policy/parse-policy.ts';

export const name = {
  type: 'string',
  max: 128,
  about: 'Name of the policy; case-insensitive',
  folded: (input: string) => input.toLowerCase(),
} as const;
export const policy = {
  type: 'string',
  inRules: { names: ['policy', 'rules'] },
  // Policies contain paths of secrets.
  sensitive: true,
  approversRead: true,
  max: POLICY_BYTES_MAX,
  about: 'HCL or JSON, stored unchanged',
} as const;

/** Declares a read at another HTTP path that needs the same right as reading the policy, because it reveals the same. */
export function readOfPolicy(pathTemplate: string) {
  return {
    pathTemplate,
    capability: 'read',
    policyPath: (request: { readonly name: string }) =>
      `sys/policies/acl/${name.folded(request.name)}`,
    alsoAt: ['sys/policy/{name}'],
  } as const;
}
