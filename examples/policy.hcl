path "secret/data/orders/*" { capabilities = ["read"] }
path "secret/metadata/orders/*" { capabilities = ["read", "list", "scan"] }
path "secret/data/receipts/*" { capabilities = ["create", "update"] }
