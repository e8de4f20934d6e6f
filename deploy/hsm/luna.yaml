# Thales Luna 7: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /usr/safenet/lunaclient/lib/libCryptoki2_64.so
      token: strongroom
      pinFile: /etc/strongroom/hsm-pin
