resource "vault_pki_secret_backend_root_cert" "constrained" {
  backend              = "pki"
  type                 = "internal"
  common_name          = "Constrained"
  excluded_dns_domains = ["bank.example"]
}
