# YubiHSM 2 behind yubihsm-connector: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /usr/lib/x86_64-linux-gnu/pkcs11/yubihsm_pkcs11.so
      token: YubiHSM
      pinFile: /etc/strongroom/hsm-pin
      rsaBits: 2048
      timeouts: { callMs: 10000 }
      environment:
        YUBIHSM_PKCS11_CONF: /etc/strongroom/yubihsm_pkcs11.conf
