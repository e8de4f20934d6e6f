import { invalidRequest, type Payload, type Random } from '../../../lib/index.ts';
import { type MessageOf, type MessageSpec, type Operation } from '../../../vault/index.ts';
import { AccountNames } from '../../account-rotation/index.ts';
import { allowed, mountField, recordNames, texts } from '../common-fields.ts';
import { engineRoles, remainingLeases } from '../engine-roles.ts';
import { roleField } from './names.ts';
import { kinds } from './records.ts';
import { objectIn, readSelector } from './selector.ts';

const text = (about: string, max = 1024) => ({ type: 'string', max, about }) as const;

const fields = {
  allowedKubernetesNamespaces: allowed('Allowed Kubernetes namespaces; "*": all'),
  allowedKubernetesNamespaceSelector: text(
    'Additional namespaces by their labels: a LabelSelector in JSON or YAML',
    16_384,
  ),
  tokenDefaultTtlMs: { type: 'uint64', about: 'TTL of tokens; 0: as set for the mount' },
  tokenMaxTtlMs: { type: 'uint64', about: 'Maximum TTL; 0: as set for the mount' },
  tokenDefaultAudiences: texts('Default audiences of the tokens; none: the API server'),
  serviceAccountName: text('An existing account that gets tokens'),
  kubernetesRoleName: text('An existing role for new accounts'),
  kubernetesRoleType: text('"Role" or "ClusterRole"'),
  kubernetesRoleRefType: text('Type of the bound role; "": the same type'),
  generatedRoleRules: text(
    'Rules of a new role for each account: an object with "rules" in JSON or YAML',
    65_536,
  ),
  nameTemplate: text('Template for names of accounts and roles; "": the default', 4096),
  extraLabels: { type: 'map', about: 'Labels for all created objects' },
  extraAnnotations: { type: 'map', about: 'Annotations for all created objects' },
  metadata: { type: 'map', about: 'A free-text description' },
} as const satisfies MessageSpec;

export type Role = MessageOf<typeof fields>;

export const roles = engineRoles<Role>('serviceaccount', kinds.role, {
  request: { mount: mountField, name: roleField },
  names: recordNames,
  setting: {
    defaults: (role) => ({
      kubernetesRoleType: 'Role',
      kubernetesRoleRefType: role['kubernetesRoleType'] || 'Role',
    }),
  },
  readableFields: { ...fields, name: text('The name') },
});

/** The operations for Kubernetes roles. A write keeps the values of settings that it leaves out. */
export function roleOperations(random: Random): readonly Operation[] {
  return [
    roles.merge({
      summary: 'Creates a role for tokens, or changes it',
      fields,
      async checked(role, { c }) {
        const type = kindOfRole(role.kubernetesRoleType || 'Role', 'kubernetes_role_type');
        const ref = kindOfRole(role.kubernetesRoleRefType || type, 'kubernetes_role_ref_type');
        const stored: Role = {
          ...role,
          allowedKubernetesNamespaces: role.allowedKubernetesNamespaces.map((namespace) =>
            namespace.toLowerCase(),
          ),
          kubernetesRoleType: type,
          kubernetesRoleRefType: ref,
        };
        await check(stored);
        void namesOf(stored, random, c.nowMs);
        return stored;
      },
    }),
    ...roles.others({
      describe: (role, _, name) => ({ ...role, name }),
      deleteWarnings: remainingLeases,
    }),
  ];
}

/** The default template for the names of Kubernetes objects, which have to be valid host names. */
const DEFAULT_NAME_TEMPLATE =
  '{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 8) (.RoleName | truncate 8) (unix_time) (random 24) | truncate 62 | lowercase }}';

/** @throws StrongroomError `request.invalid` */
export function namesOf({ nameTemplate }: Role, random: Random, nowMs: number): AccountNames {
  return new AccountNames(nameTemplate || DEFAULT_NAME_TEMPLATE, random, 63, () => nowMs);
}

/** Parses the rules for the Kubernetes role of each lease. @throws StrongroomError `request.invalid` */
export async function rulesOf({ generatedRoleRules }: Role): Promise<readonly Payload[]> {
  const what = "failed to parse 'generated_role_rules'";
  const { rules } = await objectIn(generatedRoleRules, what);
  if (Array.isArray(rules) && rules.length > 0) return rules as Payload[];
  throw invalidRequest(`${what}: it must have a list "rules"`);
}

async function check(role: Role): Promise<void> {
  const { serviceAccountName, kubernetesRoleName, generatedRoleRules } = role;
  if (
    role.allowedKubernetesNamespaces.length === 0 &&
    role.allowedKubernetesNamespaceSelector === ''
  )
    throw invalidRequest(
      'one (at least) of allowed_kubernetes_namespaces or allowed_kubernetes_namespace_selector must be set',
    );
  const ways = [serviceAccountName, kubernetesRoleName, generatedRoleRules];
  if (ways.filter((candidate) => candidate !== '').length !== 1)
    throw invalidRequest(
      'one (and only one) of service_account_name, kubernetes_role_name or generated_role_rules must be set',
    );
  if (role.tokenMaxTtlMs > 0 && role.tokenDefaultTtlMs > role.tokenMaxTtlMs)
    throw invalidRequest('token_default_ttl cannot be greater than token_max_ttl');
  if (generatedRoleRules !== '' && role.kubernetesRoleRefType !== role.kubernetesRoleType)
    throw invalidRequest(
      'kubernetes_role_ref_type must match kubernetes_role_type when generated_role_rules is set',
    );
  if (generatedRoleRules !== '') await rulesOf(role);
  const selector = role.allowedKubernetesNamespaceSelector;
  if (selector !== '') await readSelector(selector);
}

function kindOfRole(text: string, field: string): 'Role' | 'ClusterRole' {
  const kind = (['Role', 'ClusterRole'] as const).find(
    (candidate) => candidate.toLowerCase() === text.toLowerCase(),
  );
  if (kind !== undefined) return kind;
  throw invalidRequest(`${field} must be either 'Role' or 'ClusterRole'`);
}
