# Entrust nShield, with a softcard: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /opt/nfast/toolkits/pkcs11/libcknfast.so
      token: strongroom
      pinFile: /etc/strongroom/hsm-pin
      environment:
        CKNFAST_LOADSHARING: "1"
