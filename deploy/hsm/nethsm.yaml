# Nitrokey NetHSM: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /usr/local/lib/libnethsm_pkcs11.so
      token: strongroom
      pinFile: /etc/strongroom/hsm-pin
      timeouts: { callMs: 10000 }
      environment:
        P11NETHSM_CONFIG_FILE: /etc/strongroom/p11nethsm.conf
