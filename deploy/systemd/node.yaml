name: vault-1
region: eu-west
dataDir: /var/lib/strongroom
api:
  listen: 0.0.0.0:8200
  advertise: vault-1.example.org:8200
peer:
  listen: 0.0.0.0:8201
  advertise: vault-1.example.org:8201
# Plain HTTP, for Prometheus on another machine: let your firewall admit nobody else, or name the address of an
# interface that only the monitoring reaches.
metrics:
  listen: 0.0.0.0:8202
  advertise: vault-1.example.org:8202
# For databases and storage systems that fetch their keys by KMIP:
# kmip:
#   listen: 0.0.0.0:5696
bootstrap: true
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /usr/lib/softhsm/libsofthsm2.so
      token: strongroom
      pinFile: /run/credentials/strongroom.service/hsm-pin
audit:
  files:
    - name: main
      path: /var/log/strongroom/audit.log
      rotate: true
