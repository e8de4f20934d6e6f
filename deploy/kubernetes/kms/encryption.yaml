# The file for kube-apiserver's --encryption-provider-config.
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
      - kms:
          apiVersion: v2
          # The name is stored with each Secret, so it must never change.
          name: strongroom
          endpoint: unix:///var/lib/strongroom-kms/kms.sock
          timeout: 10s
      # Reads Secrets that are not encrypted yet. Remove it once all have been rewritten.
      - identity: {}
