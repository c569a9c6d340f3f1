# Nodes that vote: 1, 3 or 5. Choose it at the installation; to have more nodes that score, raise replicas.
voters: 3
# Nodes without a vote. They have everything and answer every score; scale them as you like.
replicas: 0

image:
  repository: praetor
  tag: "" # the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The first tenant. Its admin's key is in the secret that the chart makes.
tenant: default

secrets:
  # A secret of your own with operator-key, bootstrap-key and join-secret; empty: the chart makes one, and keeps it at upgrades.
  existingSecret: ""

nodeTLS:
  # A secret with ca.pem and, for each node NAME (such as praetor-0), NAME.pem and NAME-key.pem: praetor cluster certs makes them.
  # Empty: the nodes prove the join secret to each other and do not encrypt. Use it where nobody else can read the network.
  secretName: ""

# Flags as environment variables, such as PRAETOR_LOG_LEVEL: debug
settings: {}

backup:
  # s3://BUCKET/PREFIX, or /backups with claimName; empty: none.
  # settings has AWS_REGION, and AWS_ENDPOINT_URL where it is not Amazon's.
  to: ""
  # A secret with a file named credentials, as Amazon's tools have it. Empty: the service account's role.
  secretName: ""
  # A PersistentVolumeClaim of your own, which every pod mounts at /backups. For several pods it must be ReadWriteMany.
  claimName: ""
  # Only during a restore (docs/runbook.md#restore-in-kubernetes): the backup, s3://BUCKET/PREFIX/NAME or /backups/NAME.
  # While it is set, no voter starts with a volume that has data.
  restoreFrom: ""
  # How many restores were in use since that backup was taken.
  earlierRestores: 0
# Where the history goes as Parquet for other tools, s3://BUCKET/PREFIX; empty: nowhere. The credentials are those of the backups.
lake: ""
# Of the pods, such as one with a role that may write the backups.
serviceAccountName: ""

resources:
  requests: {cpu: "1", memory: 1Gi}
  limits: {memory: 2Gi}

storage:
  size: 20Gi
  className: "" # the cluster's default

service:
  type: ClusterIP
  port: 8080
  annotations: {}

ingress:
  enabled: false
  className: ""
  host: praetor.example.com
  annotations: {}
  tls: []

monitoring:
  # A port for /metrics alone, such as 9090; 0: next to the API, where the ingress leads to it too.
  port: 0
  # Resources of the Prometheus operator.
  serviceMonitor: false
  alerts: false
  labels: {}

podAnnotations: {}
nodeSelector: {}
tolerations: []
