resource "vault_namespace" "team" {
  path = "team"
}

resource "vault_mount" "keys" {
  namespace = vault_namespace.team.path
  path      = "keys"
  type      = "transit"
}

resource "vault_transit_secret_backend_key" "cards" {
  namespace              = vault_namespace.team.path
  backend                = vault_mount.keys.path
  name                   = "cards"
  exportable             = true
  allow_plaintext_backup = true
  deletion_allowed       = true
}

resource "vault_audit" "discard" {
  path    = "discard"
  type    = "file"
  options = { file_path = "discard" }
}

resource "vault_plugin" "tally" {
  type    = "secret"
  name    = "tally"
  command = "tally"
  version = "v1.0.0"
  sha256  = sha256("never run")
}

resource "vault_managed_keys" "all" {
  pkcs {
    name               = "signing"
    library            = "keys"
    token_label        = "keys"
    pin                = "unused"
    key_label          = "signing"
    mechanism          = "4161"
    curve              = "P256"
    allow_generate_key = true
  }
}
