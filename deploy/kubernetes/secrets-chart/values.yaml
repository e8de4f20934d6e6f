# The image of deploy/docker, in your registry.
image: strongroom:0.5.0

# Secrets for that registry, such as [{ name: registry }]. Pods with an injected agent need their own.
imagePullSecrets: []

vault:
  # One node, or several with commas: host:port.
  address: strongroom.strongroom.svc:8200
  # PEM of the cluster's CA (ca.pem of any node). Empty: the public CAs are trusted.
  ca: ""
  # How fresh reads must be: linearizable, bounded:MS or eventual. Empty: the setting of the vault.
  consistency: ""

# Syncs Kubernetes Secrets from the vault (kind: SyncedSecret).
controller:
  enabled: true
  replicas: 2

# Gives pods an agent that writes their secrets (annotations vault.hashicorp.com/...).
injector:
  enabled: true
  replicas: 2

# Mounts secrets as volumes (kind: SecretProviderClass). Needs the Secrets Store CSI driver.
csi:
  enabled: false
  # Where the provider runs; by default, in the namespace of the release. It needs folders of the machine, which the Pod
  # Security levels "baseline" and "restricted" forbid. The namespace of the driver allows them.
  namespace: ""
  # Where the driver looks for providers: the name of the file is that of the provider.
  socket: /var/run/secrets-store-csi-providers/vault.sock
  # The kubelet's folder of pods: changed secrets reach volumes there at once. If empty, at the driver's next rotation.
  pods: /var/lib/kubelet/pods
