# What the free edition of Vault lacks.

resource "vault_namespace" "team" {
  path            = "team"
  custom_metadata = { desk = var.ttl }
}

resource "vault_mount" "team" {
  namespace = vault_namespace.team.path
  path      = "files"
  type      = "kv-v2"
}

resource "vault_identity_group" "team" {
  namespace         = vault_namespace.team.path
  name              = "admins"
  policies          = ["default"]
  member_entity_ids = [vault_identity_entity.ana.id]
  member_group_ids  = [vault_identity_group.ops.id]
}

resource "vault_quota_lease_count" "database" {
  name       = "database"
  path       = "${vault_mount.all["database"].path}/"
  max_leases = var.ttl
}

resource "vault_secrets_sync_config" "all" {
  queue_capacity = var.ttl
}

resource "vault_database_secrets_mount" "live" {
  path = "live"
  postgresql {
    name            = "live"
    allowed_roles   = ["*"]
    connection_url  = var.servers.postgres.url
    username        = "owner"
    password        = "first"
    rotation_period = var.ttl
  }
}

resource "vault_database_secret_backend_static_role" "live" {
  backend              = vault_database_secrets_mount.live.path
  name                 = "live"
  db_name              = "live"
  username             = "live"
  rotation_period      = var.ttl
  skip_import_rotation = true
}

resource "vault_auth_backend" "scep" {
  type = "scep"
}

resource "vault_scep_auth_backend_role" "printers" {
  backend    = vault_auth_backend.scep.path
  name       = "printers"
  auth_type  = "static-challenge"
  challenge  = "a challenge for all printers"
  token_type = "batch"
  token_ttl  = var.ttl
}

resource "vault_pki_secret_backend_config_scep" "root" {
  backend             = vault_mount.all["pki"].path
  default_path_policy = "role:${vault_pki_secret_backend_role.web.name}"
  authenticators {
    scep = { accessor = vault_auth_backend.scep.accessor, scep_role = "printers" }
  }
}

resource "vault_pki_secret_backend_config_est" "root" {
  backend              = vault_mount.all["pki"].path
  enabled              = true
  label_to_path_policy = { web = "role:${vault_pki_secret_backend_role.web.name}" }
  authenticators {
    userpass = { accessor = vault_auth_backend.all["userpass"].accessor }
  }
}

resource "vault_kmip_secret_backend" "disks" {
  path                   = "kmip"
  listen_addrs           = ["127.0.0.1:5696"]
  default_tls_client_ttl = var.ttl
}

resource "vault_kmip_secret_scope" "disks" {
  path  = vault_kmip_secret_backend.disks.path
  scope = "disks"
  force = true
}

resource "vault_kmip_secret_role" "array" {
  path           = vault_kmip_secret_backend.disks.path
  scope          = vault_kmip_secret_scope.disks.scope
  role           = "array"
  operation_get  = true
  tls_client_ttl = var.ttl
}

resource "vault_kmip_secret_ca_generated" "own" {
  path     = vault_kmip_secret_backend.disks.path
  name     = "own"
  key_type = "ec"
  key_bits = 256
}

resource "vault_kmip_secret_ca_imported" "maker" {
  path       = vault_kmip_secret_backend.disks.path
  name       = "maker"
  ca_pem     = var.servers.ca
  scope_name = "disks"
  role_name  = "array"
  depends_on = [vault_kmip_secret_role.array]
}

resource "vault_kmip_secret_listener" "second" {
  path             = vault_kmip_secret_backend.disks.path
  name             = "second"
  ca               = vault_kmip_secret_ca_generated.own.name
  address          = "127.0.0.1:5697"
  server_hostnames = ["k${var.ttl}.shop.example"]
}

resource "vault_identity_entity" "agent" {
  name = "agent"
}

resource "vault_generic_endpoint" "own" {
  for_each = {
    "sys/config/protection"              = jsonencode({ enabled = true })
    "sys/deleted/config"                 = jsonencode({ waiting_time = var.ttl })
    "sys/config/consistency/cluster"     = jsonencode({ outage = var.ttl })
    "sys/config/consistency/mounts/apps" = jsonencode({ outage = var.ttl })
    "apps/link-permissions/db"           = jsonencode({ permissions = [{ to = "web", fields = ["host"] }] })
  }
  path       = each.key
  data_json  = each.value
  depends_on = [vault_kv_secret_v2.db]
}

resource "vault_generic_endpoint" "link" {
  path       = "apps/linked-fields/web"
  data_json  = jsonencode({ links = { "host_${var.ttl}" = "db#host" } })
  depends_on = [vault_generic_endpoint.own]
}

resource "vault_generic_endpoint" "agent" {
  path                 = "agent-registry/definition/helper"
  data_json            = jsonencode({ entity_id = vault_identity_entity.agent.id, ceiling_policies = ["app"], description = "v${var.ttl}" })
  ignore_absent_fields = true
}

# The vault grants these in lower case, and must still return them as they are written.
resource "vault_jwt_auth_backend_role" "capitals" {
  backend         = vault_jwt_auth_backend.ci.path
  role_name       = "capitals"
  role_type       = "jwt"
  user_claim      = "sub"
  bound_audiences = ["vault"]
  token_policies  = ["App"]
}
