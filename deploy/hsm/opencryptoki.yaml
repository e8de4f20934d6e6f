# openCryptoki: a part of node.yaml.
seal:
  slots:
    - name: hsm
      kind: pkcs11
      module: /usr/lib/x86_64-linux-gnu/opencryptoki/libopencryptoki.so.0
      token: strongroom
      pinFile: /etc/strongroom/hsm-pin
