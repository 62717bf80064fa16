# Build deploy/image/Dockerfile, and push the image to your registry.
image: ottla
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# The number of broker pods. Before you lower the number, read "Scaling" in docs/operate/deploy.md.
replicas: 3

# The brokers in each pod. Budget two cores and 1 GiB for each. With more than 1, the replicas of a partition must be on
# different Kubernetes nodes, and external.enabled is not supported. See "Scaling" before you lower it.
brokersPerPod: 1

controllers:
  # 0: each broker is also a controller. 3 or 5: dedicated controllers, with ids from 1000. Choose when you install.
  replicas: 0
  storage:
    size: 5Gi
    className: ""
  resources:
    requests:
      cpu: 250m
      memory: 512Mi
    limits:
      memory: 2Gi
  affinity: {}
  podAnnotations: {}
  podLabels: {}
  env: []

# Spreads the nodes over zones, and sets broker.rack to each broker's zone. Creates a ClusterRole that can read Nodes.
rack:
  enabled: false
  topologyKey: topology.kubernetes.io/zone

# A SASL_SSL listener for clients outside Kubernetes, with one Service for bootstrapping and one for each broker.
external:
  enabled: false
  # Clients bootstrap from RELEASE.DOMAIN, and broker N advertises RELEASE-N.DOMAIN.
  domain: ""
  # LoadBalancer, on port 9095, or NodePort.
  type: LoadBalancer
  # For NodePort, the bootstrap port. Broker N uses this number + 1 + N.
  nodePort: 30090
  # For LoadBalancer, the CIDR ranges that may connect. Empty: all.
  sourceRanges: []
  # For each Service, for example to request an internal load balancer.
  annotations: {}
  # A Secret with the key tls-combined.pem, for *.DOMAIN. Empty: the chart generates one, and keeps it at each upgrade.
  existingSecret: ""

# A stopping node keeps serving while a partition needs it for min.insync.replicas, until a minute before this period
# ends. It should exceed the time a broker needs to catch up. 60 disables the wait.
terminationGracePeriodSeconds: 1800

# Empty: an id from the namespace and the name of the release. It must not change while the volumes exist.
clusterId: ""

# Lines of server.properties. The chart sets the listeners, the quorum, the keystore and the authorizer itself, and
# rejects those keys. super.users adds to the chart's own.
config:
  default.replication.factor: 3
  min.insync.replicas: 2

tls:
  # A Secret with the keys tls-combined.pem (private key and certificate) and ca.crt.
  # Empty: the chart makes a certificate for ten years, and keeps it at each upgrade.
  existingSecret: ""
  # The subject of the certificate in that Secret. Whoever has a certificate with it from ca.crt is a super user.
  subject: CN=node

admin:
  # A Secret with the key password, for the super user admin. The password must not contain " or \.
  # Empty: the chart makes a random password, and keeps it at each upgrade.
  existingSecret: ""

# Single sign-on for the console. It is enabled by ottla.console.oidc.issuer in config: see docs/operate/console.md.
oidc:
  # A Secret with the key client-secret. Empty: the console is a public client.
  existingSecret: ""

networkPolicy:
  enabled: true
  # Who may connect to port 9092 and to the services, as peers of a NetworkPolicy. The default is every pod of the namespace.
  clients:
    - podSelector: {}
  # Who may connect to port 8080, besides the nodes. The probes need no rule.
  http: []

# Port 9404 serves /metrics over HTTPS, for a bearer token that grants nothing else.
metrics:
  # A Secret with the key token, of at least 32 characters. Empty: the chart generates one, and keeps it at each upgrade.
  existingSecret: ""
  # Who may connect, as peers of a NetworkPolicy. The default is every pod of this namespace and of "monitoring".
  scrapers:
    - podSelector: {}
    - namespaceSelector:
        matchLabels: { kubernetes.io/metadata.name: monitoring }
  # Requires the Prometheus Operator.
  podMonitor:
    enabled: false
    # The labels that the podMonitorSelector of your Prometheus expects.
    labels: {}

storage:
  size: 10Gi
  # Empty: the default class of the cluster.
  className: ""

# The heap may use half of the memory limit.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 2Gi

# For the brokers. Controllers and services have their own.
affinity: {}
podAnnotations: {}
podLabels: {}
# Additional variables, as in a container's spec.
env: []

# For brokers and controllers.
priorityClassName: ""
serviceAccount:
  annotations: {}

# For all pods.
nodeSelector: {}
tolerations: []

# Each service has HTTPS, authenticates its callers as users of the cluster, and runs as the user ottla-NAME.
services:
  # A Secret with the keys tls-combined.pem, ca.crt, NAME-password for each enabled service, and gateway-secret (at least
  # 32 characters). Empty: the chart generates them, and keeps them at each upgrade.
  existingSecret: ""
  registry: &service
    enabled: false
    replicas: 1
    # Client properties. For Connect, also the worker's properties.
    config: {}
    # Additional command line options, such as --allow-origin=https://shop.example for the gateway.
    args: []
    # Additional variables, as in a container's spec.
    env: []
    affinity: {}
    podAnnotations: {}
    resources:
      requests:
        cpu: 100m
        memory: 256Mi
      limits:
        memory: 2Gi
  connect: *service
  gateway: *service
  sql:
    <<: *service
    # The state of persistent queries. Keep it larger than max.state.disk.bytes, which is 32 GiB by default.
    storage:
      size: 40Gi
      className: ""
