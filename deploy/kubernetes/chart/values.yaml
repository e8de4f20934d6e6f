# Settings that Vault's chart has, too, have the same names.
global:
  imagePullSecrets: []

server:
  # The image of deploy/docker, in your registry.
  image:
    repository: strongroom
    tag: 0.4.0
    pullPolicy: IfNotPresent

  # The voters. Three survive the loss of one, five the loss of two.
  ha:
    replicas: 3
  # Read replicas, which answer reads and don't vote.
  readReplicas: 0

  # How the nodes unseal: the fields of `seal.slots` in docs/reference/configuration.md. With key shares, people unseal each pod.
  # With an HSM or a cloud's key service, the cluster also initialises itself.
  seal:
    - name: custodians
      kind: shamir

  # More settings of the nodes, such as `backups`: see docs/reference/configuration.md.
  config:
    audit:
      files:
        - name: file
          path: /var/lib/strongroom/audit.log

  # Whether `helm upgrade` replaces the pods if `seal`, `config`, `kmip` or `service.hosts` have changed.
  includeConfigAnnotation: true

  # A Secret with the key "join-key", which lets pods join. Default: the chart creates one.
  joinKeySecret: ""

  dataStorage:
    size: 20Gi
    # Its disks must not acknowledge an fsync before the data is safe.
    storageClass: null
    accessMode: ReadWriteOncePod

  resources:
    # A node sizes its caches for the limit. With few secrets in use, 512Mi are enough for both values. With a million,
    # request 2Gi and limit to 4Gi.
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 2Gi }

  serviceAccount:
    # The identity of the pods in a cloud: for example eks.amazonaws.com/role-arn.
    annotations: {}
    # Whether the pods get the account's token, which Kubernetes logins and the Kubernetes engine use by default.
    # The chart gives the account no permissions.
    automountToken: true

  extraEnvironmentVars: {}
  # Each has envName, secretName and secretKey.
  extraSecretEnvironmentVars: []
  # For a PIN or a PKCS#11 module, as in a pod.
  volumes: []
  volumeMounts: []

  # Labels of the pods. Workload identity in Azure needs azure.workload.identity/use: "true".
  extraLabels: {}
  annotations: {}
  nodeSelector: {}
  tolerations: []
  # As in a pod. By default, each voter needs a machine of its own. For a trial on one machine: { podAntiAffinity: {} }.
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""

  service:
    type: ClusterIP
    annotations: {}
    # More names by which clients reach the service. They are added to the nodes' certificates, and stay there.
    hosts: []

  # Opens port 5696 in the pods and the service: see docs/guides/engines/kmip.md.
  kmip:
    enabled: false
    # The engine that the port serves, and its namespace in the vault.
    mount: kmip
    namespace: ""
    # Further ports, such as { port: 5697, listener: next } for a new CA. Each may name another mount and namespace.
    alsoListen: []

  # Namespaces whose pods may read the metrics.
  metricsFrom: [monitoring]
