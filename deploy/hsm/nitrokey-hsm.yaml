# Nitrokey HSM 2 with OpenSC: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /usr/lib/x86_64-linux-gnu/opensc-pkcs11.so
      # Newer versions of OpenSC leave out " (UserPIN)".
      token: SmartCard-HSM (UserPIN)
      pinFile: /etc/strongroom/hsm-pin
      rsaBits: 2048
      timeouts: { callMs: 15000 }
