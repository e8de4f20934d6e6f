# NSS softokn, only for trials: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /usr/lib/x86_64-linux-gnu/libsoftokn3.so
      token: NSS Certificate DB
      pinFile: /etc/strongroom/hsm-pin
      libraryParameters: "configdir='sql:/var/lib/strongroom-nss' certPrefix='' keyPrefix='' secmod='' flags="
      allowLaxToken: true
      timeouts: { callMs: 10000 }
