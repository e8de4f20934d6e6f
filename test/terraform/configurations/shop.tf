resource "vault_mount" "all" {
  for_each = { apps = "kv-v2", plain = "kv", payments = "transit" }
  path     = each.key
  type     = each.value
}

resource "vault_kv_secret_v2" "all" {
  for_each            = toset(["db", "erased"])
  mount               = vault_mount.all["apps"].path
  name                = each.key
  data_json           = jsonencode({ password = "first" })
  delete_all_versions = each.key == "erased"
}

resource "vault_kv_secret" "mail" {
  path      = "${vault_mount.all["plain"].path}/mail"
  data_json = jsonencode({ password = "first" })
}

resource "vault_transit_secret_backend_key" "cards" {
  backend          = vault_mount.all["payments"].path
  name             = "cards"
  deletion_allowed = true
}

resource "vault_policy" "all" {
  for_each = { secrets = "apps/data/*", cards = "payments/decrypt/cards" }
  name     = each.key
  policy   = "path \"${each.value}\" { capabilities = [\"read\", \"update\"] }"
}

resource "vault_auth_backend" "approle" {
  type = "approle"
}

resource "vault_approle_auth_backend_role" "web" {
  backend   = vault_auth_backend.approle.path
  role_name = "web"
}

resource "vault_generic_endpoint" "guest" {
  path         = "auth/userpass/users/guest"
  data_json    = jsonencode({ password = "a long password" })
  disable_read = true
}

# The program gets its policies only through its alias, its entity and two groups.
resource "vault_identity_entity" "web" {
  name = "web"
}

resource "vault_identity_entity_alias" "web" {
  name           = vault_approle_auth_backend_role.web.role_id
  canonical_id   = vault_identity_entity.web.id
  mount_accessor = vault_auth_backend.approle.accessor
}

resource "vault_identity_group" "shop" {
  name              = "shop"
  policies          = [vault_policy.all["cards"].name]
  member_entity_ids = [vault_identity_entity.web.id]
}

resource "vault_identity_group" "programs" {
  name                      = "programs"
  policies                  = [vault_policy.all["secrets"].name]
  external_member_group_ids = true
}

resource "vault_identity_group_member_group_ids" "programs" {
  group_id         = vault_identity_group.programs.id
  member_group_ids = [vault_identity_group.shop.id]
}

resource "vault_namespace" "team" {
  path = "team"
}

resource "vault_policy" "team" {
  namespace = vault_namespace.team.path
  name      = "team"
  policy    = "path \"team/*\" { capabilities = [\"read\"] }"
}
