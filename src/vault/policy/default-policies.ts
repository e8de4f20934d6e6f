/** The permissions of every token, unless it is created without them. This policy can be changed, but not deleted. */
export const DEFAULT_POLICY = `# What every token may do with itself.
path "auth/token/lookup-self" {
  capabilities = ["read"]
}
path "auth/token/renew-self" {
  capabilities = ["update"]
}
path "auth/token/revoke-self" {
  capabilities = ["update"]
}
path "sys/capabilities-self" {
  capabilities = ["update"]
}
path "sys/wrapping/wrap" {
  capabilities = ["update"]
}
path "sys/leases/lookup" {
  capabilities = ["update"]
}
path "sys/leases/renew" {
  capabilities = ["update"]
}
path "cubbyhole/*" {
  capabilities = ["create", "read", "update", "delete", "list"]
}
path "identity/entity/id/{{identity.entity.id}}" {
  capabilities = ["read"]
}
path "identity/entity/name/{{identity.entity.name}}" {
  capabilities = ["read"]
}
path "identity/oidc/provider/+/authorize" {
  capabilities = ["read", "update"]
}
path "sys/tools/hash" {
  capabilities = ["update"]
}
path "sys/tools/hash/*" {
  capabilities = ["update"]
}
path "sys/internal/ui/resultant-acl" {
  capabilities = ["read"]
}
# Whom to ask for more.
path "sys/policy-managers" {
  capabilities = ["read"]
}
`;

/** The policy that lets an agent look up its own limits, unless its registration excludes that. */
export const DEFAULT_CEILING_POLICY = `# What every agent may know about its limits.
path "agent-registry/registration/entity-id/{{identity.entity.id}}" {
  capabilities = ["read"]
}
path "sys/policies/acl/default" {
  capabilities = ["read"]
}
path "sys/policies/acl/default-ceiling" {
  capabilities = ["read"]
}
`;

export const DEFAULT_CEILING_POLICY_NAME = 'default-ceiling';
export const ROOT_POLICY_NAME = 'root';
export const DEFAULT_POLICY_NAME = 'default';

/** Whether this is a default policy. Many tokens share those, so a permission for one of them doesn't belong there. */
export function isDefaultPolicy(name: string): boolean {
  return name === DEFAULT_POLICY_NAME || name === DEFAULT_CEILING_POLICY_NAME;
}
