# AWS CloudHSM, Client SDK 5: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /opt/cloudhsm/lib/libcloudhsm_pkcs11.so
      token: hsm1
      pinFile: /etc/strongroom/hsm-pin
