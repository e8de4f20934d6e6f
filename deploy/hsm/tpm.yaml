# A TPM with tpm2-pkcs11: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /usr/lib/x86_64-linux-gnu/pkcs11/libtpm2_pkcs11.so
      token: strongroom
      pinFile: /etc/strongroom/hsm-pin
      rsaBits: 2048
      timeouts: { callMs: 10000 }
      environment:
        TPM2_PKCS11_STORE: /var/lib/tpm2-pkcs11
        TPM2_PKCS11_TCTI: device:/dev/tpmrm0
