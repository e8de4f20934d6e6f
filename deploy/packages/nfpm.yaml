# The .deb and the .rpm. `npm run release` puts the files that are named here into one folder.
name: strongroom
version: ${VERSION}
arch: ${ARCH}
section: admin
maintainer: ${MAINTAINER}
description: |
  distributed, replicated secrets vault
  Strongroom stores secrets, issues credentials and certificates, and has
  Vault's HTTP API. Its nodes replicate with Raft, and unseal with an HSM.
license: Apache-2.0
umask: 0o022
rpm:
  buildhost: reproducible
overrides:
  deb:
    depends: [libc6 (>= 2.28), libstdc++6, passwd]
    recommends: [bubblewrap]
    suggests: [softhsm2, p11-kit, nftables]
  rpm:
    depends: [glibc >= 2.28, libstdc++, shadow-utils, util-linux]
    recommends: [bubblewrap]
    suggests: [softhsm, p11-kit-server, nftables]
scripts:
  postinstall: after-install.sh
  preremove: before-remove.sh
  postremove: after-remove.sh
# The package owns neither node.yaml nor the data, so no upgrade or removal touches them.
contents:
  - { src: strongroom, dst: /usr/bin/strongroom }
  - { src: strongroom.service, dst: /usr/lib/systemd/system/strongroom.service }
  - { src: node.yaml, dst: /etc/strongroom/node.example.yaml, type: config|noreplace }
  - { src: bash, dst: /usr/share/bash-completion/completions/strongroom }
  - { src: fish, dst: /usr/share/fish/vendor_completions.d/strongroom.fish }
  - { src: zsh, dst: /usr/share/zsh/vendor-completions/_strongroom, packager: deb }
  - { src: zsh, dst: /usr/share/zsh/site-functions/_strongroom, packager: rpm }
  - { src: strongroom.1.gz, dst: /usr/share/man/man1/strongroom.1.gz }
  - { src: lintian-overrides, dst: /usr/share/lintian/overrides/strongroom, packager: deb }
  - { src: changelog.gz, dst: /usr/share/doc/strongroom/changelog.gz, packager: deb }
  - { src: ../../CHANGELOG.md, dst: /usr/share/doc/strongroom/CHANGELOG.md }
  - { src: LICENSES.txt, dst: /usr/share/doc/strongroom/copyright }
  - { src: sbom.cdx.json, dst: /usr/share/doc/strongroom/sbom.cdx.json }
  - { src: ../../docs, dst: /usr/share/doc/strongroom/manual, type: tree }
  - { src: ../../deploy/hsm/*.conf, dst: /usr/share/strongroom/hsm/ }
  - { src: ../../deploy/hsm/*.yaml, dst: /usr/share/strongroom/hsm/ }
  - { src: ../../deploy/prometheus/*.rules.yaml, dst: /usr/share/strongroom/prometheus/ }
