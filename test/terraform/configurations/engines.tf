resource "vault_mount" "all" {
  for_each                  = toset(["database", "generic", "kv", "openldap", "pki", "ssh", "transit"])
  path                      = each.key
  type                      = each.key
  default_lease_ttl_seconds = var.ttl
}

resource "vault_mount" "apps" {
  path = "apps"
  type = "kv-v2"
}

resource "vault_kv_secret_backend_v2" "apps" {
  mount        = vault_mount.apps.path
  max_versions = var.ttl / 360
}

resource "vault_kv_secret_v2" "db" {
  mount     = vault_kv_secret_backend_v2.apps.mount
  name      = "db"
  data_json = jsonencode({ host = "db-${var.ttl}" })
  custom_metadata {
    data = { owner = "ops" }
  }
}

resource "vault_kv_secret" "db" {
  path      = "${vault_mount.all["kv"].path}/db"
  data_json = jsonencode({ host = "db-${var.ttl}" })
}

resource "vault_generic_secret" "db" {
  path      = "${vault_mount.all["generic"].path}/db"
  data_json = jsonencode({ host = "db-${var.ttl}" })
}

resource "vault_transit_secret_backend_key" "cards" {
  backend            = vault_mount.all["transit"].path
  name               = "cards"
  deletion_allowed   = true
  auto_rotate_period = var.ttl
}

resource "vault_transit_secret_cache_config" "all" {
  backend = vault_mount.all["transit"].path
  size    = var.ttl
}

resource "vault_ssh_secret_backend_ca" "hosts" {
  backend              = vault_mount.all["ssh"].path
  generate_signing_key = true
  key_type             = "ed25519"
}

# The change removes restrictions, and moves a connection.
locals {
  is_first = var.ttl == 3600
}

resource "vault_ssh_secret_backend_role" "once" {
  backend           = vault_mount.all["ssh"].path
  name              = "once"
  key_type          = "otp"
  default_user      = "ops"
  cidr_list         = "127.0.0.0/8"
  exclude_cidr_list = local.is_first ? ["127.0.0.2/32"] : null
}

resource "vault_ssh_secret_backend_role" "ops" {
  backend                 = vault_mount.all["ssh"].path
  name                    = "ops"
  key_type                = "ca"
  allow_user_certificates = true
  allowed_users           = "ops"
  ttl                     = var.ttl

  default_critical_options = local.is_first ? { force-command = "backup" } : null
  allowed_critical_options = local.is_first ? "verify-required" : null
  dynamic "allowed_user_key_config" {
    for_each = local.is_first ? ["rsa"] : []
    content {
      type    = allowed_user_key_config.value
      lengths = [4096]
    }
  }
}

resource "vault_database_secret_backend_connection" "shop" {
  backend       = vault_mount.all["database"].path
  name          = "shop"
  allowed_roles = ["*"]
  postgresql {
    connection_url          = replace(var.servers.postgres.url, "127.0.0.1", local.is_first ? "127.0.0.1" : "localhost")
    username                = var.servers.postgres.username
    password                = var.servers.postgres.password
    max_connection_lifetime = var.ttl
  }
}

resource "vault_database_secret_backend_role" "reader" {
  backend             = vault_mount.all["database"].path
  name                = "reader"
  db_name             = vault_database_secret_backend_connection.shop.name
  creation_statements = ["CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}'"]
  default_ttl         = var.ttl
}

resource "vault_database_secret_backend_static_role" "reports" {
  backend         = vault_mount.all["database"].path
  name            = "reports"
  db_name         = vault_database_secret_backend_connection.shop.name
  username        = "reports"
  rotation_period = var.ttl
}

resource "vault_ldap_secret_backend" "accounts" {
  path            = "accounts"
  url             = var.servers.ldap.url
  certificate     = var.servers.ca
  binddn          = var.servers.ldap.root
  bindpass        = var.servers.ldap.rootPassword
  userdn          = var.servers.ldap.base
  request_timeout = var.ttl / 360
}

resource "vault_ldap_secret_backend_dynamic_role" "guest" {
  mount         = vault_ldap_secret_backend.accounts.path
  role_name     = "guest"
  creation_ldif = "dn: cn={{.Username}},${var.servers.ldap.base}\nobjectClass: person\nsn: guest"
  deletion_ldif = "dn: cn={{.Username}},${var.servers.ldap.base}\nchangetype: delete"
  default_ttl   = var.ttl
}

resource "vault_ldap_secret_backend_static_role" "backup" {
  mount           = vault_ldap_secret_backend.accounts.path
  role_name       = "backup"
  username        = "backup"
  rotation_period = var.ttl
}

resource "vault_ldap_secret_backend_library_set" "shifts" {
  mount                 = vault_ldap_secret_backend.accounts.path
  name                  = "shifts"
  service_account_names = ["shift"]
  ttl                   = var.ttl
}

# No login is requested, so the address of any mock will do.
resource "vault_rabbitmq_secret_backend" "queues" {
  connection_uri            = var.servers.github
  username                  = "manager"
  password                  = "managing"
  verify_connection         = false
  default_lease_ttl_seconds = var.ttl
}

resource "vault_rabbitmq_secret_backend_role" "worker" {
  backend = vault_rabbitmq_secret_backend.queues.path
  name    = "worker"
  vhost {
    host      = "/"
    configure = ""
    read      = "q${var.ttl}"
    write     = ""
  }
}

resource "vault_kubernetes_secret_backend" "pods" {
  path                 = "pods"
  kubernetes_host      = var.servers.kubernetes
  kubernetes_ca_cert   = var.servers.ca
  service_account_jwt  = "e30.e30.unused"
  disable_local_ca_jwt = true
}

resource "vault_kubernetes_secret_backend_role" "web" {
  backend                       = vault_kubernetes_secret_backend.pods.path
  name                          = "web"
  allowed_kubernetes_namespaces = ["shop"]
  service_account_name          = "web"
  token_default_ttl             = var.ttl
}

resource "vault_mount" "ca" {
  for_each = toset(["issuing", "adopted"])
  path     = each.key
  type     = "pki"
}

resource "vault_pki_secret_backend_root_cert" "root" {
  backend     = vault_mount.all["pki"].path
  type        = "internal"
  common_name = "Root"
  issuer_name = "root"
  key_type    = "ec"
  key_bits    = 256
  ttl         = "700h"
}

resource "vault_pki_secret_backend_issuer" "root" {
  backend      = vault_mount.all["pki"].path
  issuer_ref   = vault_pki_secret_backend_root_cert.root.issuer_id
  issuer_name  = "root"
  ocsp_servers = ["https://${var.ttl}.shop.example"]
}

resource "vault_pki_secret_backend_config_issuers" "root" {
  backend = vault_mount.all["pki"].path
  default = vault_pki_secret_backend_issuer.root.issuer_id
}

resource "vault_pki_secret_backend_key" "spare" {
  backend  = vault_pki_secret_backend_root_cert.root.backend
  type     = "internal"
  key_name = "spare-${var.ttl}"
  key_type = "ec"
  key_bits = 256
}

resource "vault_pki_secret_backend_intermediate_cert_request" "issuing" {
  for_each    = vault_mount.ca
  backend     = each.value.path
  type        = "exported"
  common_name = each.key
  key_type    = "ec"
  key_bits    = 256
}

resource "vault_pki_secret_backend_root_sign_intermediate" "issuing" {
  for_each              = vault_mount.ca
  backend               = vault_pki_secret_backend_root_cert.root.backend
  csr                   = vault_pki_secret_backend_intermediate_cert_request.issuing[each.key].csr
  common_name           = each.key
  ttl                   = "600h"
  permitted_dns_domains = ["bank.example"]
  excluded_dns_domains  = ["closed.bank.example"]
}

resource "vault_pki_secret_backend_intermediate_set_signed" "issuing" {
  backend     = vault_mount.ca["issuing"].path
  certificate = vault_pki_secret_backend_root_sign_intermediate.issuing["issuing"].certificate
}

resource "vault_pki_secret_backend_config_ca" "adopted" {
  backend = vault_mount.ca["adopted"].path
  pem_bundle = join("\n", [
    vault_pki_secret_backend_intermediate_cert_request.issuing["adopted"].private_key,
    vault_pki_secret_backend_root_sign_intermediate.issuing["adopted"].certificate,
  ])
}

resource "vault_pki_secret_backend_role" "web" {
  backend             = vault_pki_secret_backend_root_cert.root.backend
  name                = "web"
  allowed_domains     = ["shop.example"]
  allow_subdomains    = true
  use_csr_common_name = false
  use_csr_sans        = false
  key_type            = "ec"
  key_bits            = 256
  ttl                 = var.ttl
}

resource "vault_pki_secret_backend_role" "signing" {
  backend            = vault_pki_secret_backend_root_cert.root.backend
  name               = "signing"
  max_ttl            = local.is_first ? 3600 : 0
  allow_ip_sans      = local.is_first ? false : null
  server_flag        = false
  client_flag        = false
  ext_key_usage      = local.is_first ? ["CodeSigning"] : null
  ext_key_usage_oids = local.is_first ? ["1.2.3.4"] : null
  cn_validations     = local.is_first ? ["hostname"] : null
}

resource "vault_pki_secret_backend_cert" "web" {
  backend     = vault_mount.all["pki"].path
  name        = vault_pki_secret_backend_role.web.name
  common_name = "web.shop.example"
  revoke      = true
}

resource "vault_pki_secret_backend_sign" "web" {
  backend     = vault_mount.all["pki"].path
  name        = vault_pki_secret_backend_role.web.name
  common_name = "api.shop.example"
  csr         = vault_pki_secret_backend_intermediate_cert_request.issuing["issuing"].csr
}

resource "vault_pki_secret_backend_config_urls" "root" {
  backend                 = vault_mount.all["pki"].path
  crl_distribution_points = ["https://${var.ttl}.shop.example/crl"]
}

resource "vault_pki_secret_backend_config_cluster" "root" {
  backend = vault_mount.all["pki"].path
  path    = "https://${var.ttl}.shop.example/v1/pki"
}

resource "vault_pki_secret_backend_crl_config" "root" {
  backend      = vault_mount.all["pki"].path
  expiry       = "${var.ttl / 100}h"
  auto_rebuild = true
}

resource "vault_pki_secret_backend_config_auto_tidy" "root" {
  backend           = vault_mount.all["pki"].path
  enabled           = true
  tidy_cert_store   = true
  interval_duration = "${var.ttl / 3600}h"
}

resource "vault_pki_secret_backend_config_acme" "root" {
  backend    = vault_pki_secret_backend_config_cluster.root.backend
  enabled    = true
  eab_policy = "always-required"
  max_ttl    = var.ttl
  depends_on = [vault_pki_secret_backend_root_cert.root]
}

resource "vault_pki_secret_backend_acme_eab" "web" {
  backend = vault_pki_secret_backend_config_acme.root.backend
}
