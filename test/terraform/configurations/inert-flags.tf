# Terraform replaces a mount if one of these flags reads differently.

resource "vault_mount" "flagged" {
  path                      = "flagged"
  type                      = "transit"
  seal_wrap                 = true
  local                     = true
  external_entropy_access   = true
  force_no_cache            = true
  default_lease_ttl_seconds = var.ttl
}

resource "vault_auth_backend" "local" {
  path  = "local"
  type  = "approle"
  local = true
}
