# docs/operators/clusters.md shows how to use the chart.

# The image that the project's Dockerfile builds, in a registry of yours. Required.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# An existing Secret with the keys `cluster.key` and `tokens`. By default it has the name of the Service.
secretName: ""

# Options of `testmesh node` for all pods, without the dashes, such as `module-timeout: 60s`.
options: {}
# Environment variables for all pods, as in a container's `env`, such as PIP_INDEX_URL.
env: []
# Time for running modules, and for the hand-over of files, when a pod stops.
drainSeconds: 60

# Full nodes: they serve clients and store evaluations.
nodes:
  replicas: 3
  options: {} # `no-tests: true` leaves the tests to the workers
  storage: 30Gi
  storageClassName: ""
  resources:
    requests: {cpu: "1", memory: 3Gi}
    limits: {memory: 3Gi}
  nodeSelector: {}
  tolerations: []

# Workers: they run tests and store nothing.
workers:
  replicas: 2
  slots: 2
  options: {}
  resources:
    requests: {cpu: "2", memory: 3Gi}
    limits: {memory: 3Gi}
  nodeSelector: {}
  tolerations: []

# Scales the workers with KEDA, from a Prometheus that scrapes the full nodes. Replaces workers.replicas.
autoscaling:
  enabled: false
  prometheusUrl: ""
  selector: "" # labels of this mesh's metrics; by default its `namespace` and `pod`
  minReplicas: 0
  maxReplicas: 10
  idleSeconds: 300

# The sandbox of the tests creates namespaces and mounts, which the RuntimeDefault profiles forbid.
seccompProfile:
  type: Unconfined
appArmorProfile:
  type: Unconfined

service:
  type: ClusterIP
  port: 80
clusterDomain: cluster.local
# Host names that clients use, in addition to the names of the Service and of the Ingress.
hosts: []

ingress:
  enabled: false
  host: ""
  className: ""
  tlsSecretName: ""
  annotations: {}

networkPolicy:
  enabled: true
  # Who may reach the full nodes, as in a NetworkPolicy's `from`. By default, the pods of this namespace.
  clients:
    - podSelector: {}
