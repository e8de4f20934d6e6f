# Settings that Vault's chart has, too, have the same names. The chart refuses values that it does not know.

global:
  imagePullSecrets: []
  # Leaves the pods' user and group ids to OpenShift.
  openshift: false

# A cluster file: see docs/reference/cluster-file.md. It overrides `ha`, `readReplicas`, `domain`, `seal` and `config`,
# except for `config.bootstrap: false`.
cluster: {}

server:
  # The region of `cluster` that this release runs. Default: the first.
  region: ""

  # The image of deploy/docker, in your registry.
  image:
    repository: strongroom
    tag: 0.5.0
    pullPolicy: IfNotPresent

  # The voters. Three survive the loss of one, five the loss of two.
  ha:
    replicas: 3
  # Read replicas, which answer reads and don't vote.
  readReplicas: 0

  # A voter stops only when the others are a majority without it, and lowering a number above removes those members.
  protectMajority:
    enabled: true
    # The grace period of a voter's pod, after which Kubernetes kills what still runs in it. Keep it above 300, and below the
    # time in which your autoscaler removes a machine.
    waitSeconds: 600
  # With OnDelete, a pod changes only when you delete it.
  updateStrategyType: RollingUpdate

  # Other nodes reach a pod at POD.DOMAIN. Default: RELEASE-internal.NAMESPACE.svc.
  domain: ""
  # Who else may reach the port for nodes, such as another region: entries of a NetworkPolicy's `from`.
  peersFrom: []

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

  # Files that the settings name by relative paths, such as a PIN: the sources of a projected volume, such as
  # { secret: { name: pins } }.
  filesFrom: []

  # Whether the configuration is part of each pod, so that a change replaces the pods. Otherwise a pod gets the newest
  # configuration whenever it is created.
  includeConfigAnnotation: true

  # A Secret with the key "join-key", which lets pods join. Default: the chart creates one.
  joinKeySecret: ""

  dataStorage:
    size: 20Gi
    # Its disks must not acknowledge an fsync before the data is safe.
    storageClass: null
    accessMode: ReadWriteOncePod

  # A second volume for each pod. The default audit file moves there.
  auditStorage:
    enabled: false
    size: 10Gi
    mountPath: /var/log/strongroom
    storageClass: null
    # Default: that of `dataStorage`.
    accessMode: null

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
  # As in a pod. An HSM's client belongs into `extraInitContainers` with restartPolicy: Always, so that it
  # starts before the node and stops after it. A container that ignores SIGTERM holds its pod for the whole grace period.
  extraContainers: []
  extraInitContainers: []

  statefulSet:
    # Merged into the chart's own, which run the pods as user and group 10001.
    securityContext:
      pod: {}
      container: {}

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

  # The service speaks TLS, which your ingress controller learns from an annotation.
  ingress:
    enabled: false
    ingressClassName: ""
    labels: {}
    annotations: {}
    # Each has a `host`, and optionally `paths`.
    hosts: []
    pathType: Prefix
    # As in an Ingress.
    tls: []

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

serverTelemetry:
  # For the Prometheus Operator, whose namespace must be in `server.metricsFrom`.
  serviceMonitor:
    enabled: false
    # The labels by which your Prometheus selects it.
    selectors: {}
    interval: 10s
    scrapeTimeout: null
    # The label `cluster` of the metrics, which all releases of one cluster must share. Default: the namespace.
    cluster: ""
