# Securosys Primus: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /usr/local/primus/lib/libprimusP11.so
      token: strongroom
      pinFile: /etc/strongroom/hsm-pin
