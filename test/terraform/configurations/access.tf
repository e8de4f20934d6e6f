resource "vault_policy" "app" {
  name   = "app"
  policy = "path \"apps/data/${var.ttl}/*\" { capabilities = [\"read\"] }"
}

resource "vault_password_policy" "long" {
  name   = "long"
  policy = "length = ${var.ttl / 100}\nrule \"charset\" { charset = \"abcdefgh12345\" }"
}

resource "vault_audit_request_header" "trace" {
  name = "x-trace"
  hmac = var.ttl > 3600
}

resource "vault_quota_rate_limit" "apps" {
  name = "apps"
  path = "${vault_mount.apps.path}/"
  rate = var.ttl
}

resource "vault_quota_config" "all" {
  enable_rate_limit_response_headers = var.ttl > 3600
}

resource "vault_raft_autopilot" "all" {
  max_trailing_logs = var.ttl
}

resource "vault_sys_config_cors" "all" {
  allowed_origins = ["https://${var.ttl}.shop.example"]
}

resource "vault_token_auth_backend_role" "jobs" {
  role_name        = "jobs"
  allowed_policies = ["app"]
  orphan           = true
  token_period     = var.ttl
}

resource "vault_token" "job" {
  role_name = vault_token_auth_backend_role.jobs.role_name
  policies  = ["app"]
}

resource "vault_auth_backend" "all" {
  for_each = toset(["approle", "cert", "kubernetes", "userpass"])
  type     = each.key
  tune {
    max_lease_ttl = "${var.ttl / 100}h"
  }
}

resource "vault_approle_auth_backend_role" "web" {
  backend               = vault_auth_backend.all["approle"].path
  role_name             = "web"
  token_policies        = ["app"]
  token_ttl             = var.ttl
  secret_id_bound_cidrs = ["127.0.0.0/8"]
}

resource "vault_approle_auth_backend_role_secret_id" "web" {
  backend   = vault_auth_backend.all["approle"].path
  role_name = vault_approle_auth_backend_role.web.role_name
  metadata  = jsonencode({ host = "one" })
}

resource "vault_approle_auth_backend_login" "web" {
  backend   = vault_auth_backend.all["approle"].path
  role_id   = vault_approle_auth_backend_role.web.role_id
  secret_id = vault_approle_auth_backend_role_secret_id.web.secret_id
}

resource "vault_cert_auth_backend_role" "web" {
  backend          = vault_auth_backend.all["cert"].path
  name             = "web"
  certificate      = var.servers.ca
  allowed_dns_sans = ["*.shop.example"]
  token_ttl        = var.ttl
}

resource "vault_kubernetes_auth_backend_config" "pods" {
  backend              = vault_auth_backend.all["kubernetes"].path
  kubernetes_host      = var.servers.kubernetes
  kubernetes_ca_cert   = var.servers.ca
  disable_local_ca_jwt = true
}

resource "vault_kubernetes_auth_backend_role" "web" {
  backend                          = vault_auth_backend.all["kubernetes"].path
  role_name                        = "web"
  bound_service_account_names      = ["web"]
  bound_service_account_namespaces = ["shop"]
  audience                         = "vault"
  token_ttl                        = var.ttl
}

resource "vault_jwt_auth_backend" "ci" {
  path                   = "ci"
  jwt_validation_pubkeys = [trimspace(var.servers.ca)]
  bound_issuer           = "ci-${var.ttl}"
}

resource "vault_jwt_auth_backend_role" "deploy" {
  backend         = vault_jwt_auth_backend.ci.path
  role_name       = "deploy"
  role_type       = "jwt"
  user_claim      = "sub"
  bound_audiences = ["vault"]
  bound_claims    = { branch = "main,next" }
  token_ttl       = var.ttl
}

resource "vault_ldap_auth_backend" "staff" {
  path        = "staff"
  url         = var.servers.ldap.url
  certificate = var.servers.ca
  userdn      = var.servers.ldap.base
  token_ttl   = var.ttl
}

resource "vault_ldap_auth_backend_group" "ops" {
  backend   = vault_ldap_auth_backend.staff.path
  groupname = "ops"
  policies  = ["p${var.ttl}"]
}

resource "vault_ldap_auth_backend_user" "ana" {
  backend  = vault_ldap_auth_backend.staff.path
  username = "ana"
  groups   = ["ops"]
  policies = ["p${var.ttl}"]
}

resource "vault_github_auth_backend" "shop" {
  organization    = "shop"
  organization_id = 7
  base_url        = "${var.servers.github}/"
  token_ttl       = var.ttl
}

resource "vault_github_team" "ops" {
  backend  = vault_github_auth_backend.shop.id
  team     = "ops"
  policies = ["p${var.ttl}"]
}

resource "vault_github_user" "ana" {
  backend  = vault_github_auth_backend.shop.id
  user     = "ana"
  policies = ["p${var.ttl}"]
}

resource "vault_identity_entity" "ana" {
  name              = "ana"
  external_policies = true
  metadata          = { desk = var.ttl }
}

resource "vault_identity_entity_alias" "ana" {
  name            = "ana"
  canonical_id    = vault_identity_entity.ana.id
  mount_accessor  = vault_auth_backend.all["userpass"].accessor
  custom_metadata = { desk = var.ttl }
}

resource "vault_identity_entity_policies" "ana" {
  entity_id = vault_identity_entity.ana.id
  policies  = ["p${var.ttl}"]
}

resource "vault_identity_group" "staff" {
  name                       = "staff"
  external_policies          = true
  external_member_entity_ids = true
  external_member_group_ids  = true
}

resource "vault_identity_group" "ops" {
  name     = "ops"
  type     = "external"
  policies = ["p${var.ttl}"]
}

resource "vault_identity_group_alias" "ops" {
  name           = "ops"
  canonical_id   = vault_identity_group.ops.id
  mount_accessor = vault_ldap_auth_backend.staff.accessor
}

resource "vault_identity_group_member_entity_ids" "staff" {
  group_id          = vault_identity_group.staff.id
  member_entity_ids = [vault_identity_entity.ana.id]
}

resource "vault_identity_group_member_group_ids" "staff" {
  group_id         = vault_identity_group.staff.id
  member_group_ids = [vault_identity_group.ops.id]
}

resource "vault_identity_group_policies" "staff" {
  group_id = vault_identity_group.staff.id
  policies = ["p${var.ttl}"]
}

resource "vault_identity_mfa_totp" "phone" {
  issuer = "shop-${var.ttl}"
}

resource "vault_identity_mfa_login_enforcement" "staff" {
  name                  = "staff"
  mfa_method_ids        = [vault_identity_mfa_totp.phone.method_id]
  auth_method_accessors = [vault_ldap_auth_backend.staff.accessor]
}

resource "vault_identity_oidc" "all" {
  issuer = "https://vault.shop.example"
}

resource "vault_identity_oidc_key" "apps" {
  name            = "apps"
  algorithm       = "ES256"
  rotation_period = var.ttl * 10
}

resource "vault_identity_oidc_role" "web" {
  name     = "web"
  key      = vault_identity_oidc_key.apps.name
  template = "{\"nbf\": {{time.now}}}"
  ttl      = var.ttl
}

resource "vault_identity_oidc_key_allowed_client_id" "web" {
  key_name          = vault_identity_oidc_key.apps.name
  allowed_client_id = vault_identity_oidc_role.web.client_id
}

resource "vault_identity_oidc_assignment" "staff" {
  name      = "staff"
  group_ids = [vault_identity_group.staff.id]
}

resource "vault_identity_oidc_scope" "groups" {
  name        = "groups"
  template    = "{\"groups\": {{identity.entity.groups.names}}}"
  description = var.ttl
}

resource "vault_identity_oidc_client" "wiki" {
  name             = "wiki"
  key              = vault_identity_oidc_key.apps.name
  assignments      = [vault_identity_oidc_assignment.staff.name]
  redirect_uris    = ["https://wiki.shop.example/back"]
  id_token_ttl     = var.ttl
  access_token_ttl = var.ttl
}

resource "vault_identity_oidc_provider" "shop" {
  name               = "shop"
  issuer_host        = "vault.shop.example"
  allowed_client_ids = [vault_identity_oidc_client.wiki.client_id]
  scopes_supported   = [vault_identity_oidc_scope.groups.name]
}
