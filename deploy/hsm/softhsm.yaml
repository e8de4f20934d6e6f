# SoftHSM: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /usr/lib/softhsm/libsofthsm2.so
      token: strongroom
      pinFile: /etc/strongroom/hsm-pin
