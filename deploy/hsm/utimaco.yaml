# Utimaco u.trust: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /opt/utimaco/lib/libcs_pkcs11_R3.so
      token: strongroom
      pinFile: /etc/strongroom/hsm-pin
      environment:
        CS_PKCS11_R3_CFG: /etc/strongroom/cs_pkcs11_R3.cfg
