# Thales Luna Cloud HSM: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /opt/luna-cloud/libs/64/libCryptoki2.so
      token: strongroom
      pinFile: /etc/strongroom/hsm-pin
      timeouts: { callMs: 10000 }
      environment:
        ChrystokiConfigurationPath: /opt/luna-cloud
