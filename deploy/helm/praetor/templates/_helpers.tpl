{{- define "praetor.name" -}}
{{- if contains "praetor" .Release.Name }}{{ .Release.Name | trunc 40 | trimSuffix "-" }}{{ else }}{{ printf "%s-praetor" .Release.Name | trunc 40 | trimSuffix "-" }}{{ end }}
{{- end }}

{{- define "praetor.selector" -}}
app.kubernetes.io/name: praetor
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "praetor.labels" -}}
{{ include "praetor.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version }}
{{- end }}

{{- define "praetor.secret" -}}
{{ .Values.secrets.existingSecret | default (include "praetor.name" .) }}
{{- end }}

{{/* A value as text. Helm reads numbers as floats, and would print 50000000 as 5e+07. */}}
{{- define "praetor.text" -}}
{{ if kindIs "float64" . }}{{ toJson . }}{{ else if not (kindIs "invalid" .) }}{{ . }}{{ end }}
{{- end }}

{{/* The name under which a pod is reached; it stays when the pod gets another address. */}}
{{- define "praetor.host" -}}
{{ .pod }}.{{ include "praetor.name" .root }}-nodes.{{ .root.Release.Namespace }}.svc
{{- end }}

{{/* What a node and the restore of its volume have in common: dict root, component. */}}
{{- define "praetor.container" }}
{{- $ := .root }}
{{- $name := include "praetor.name" $ }}
{{- $founders := list }}
{{- $addresses := list }}
{{- range $i := until (int $.Values.voters) }}
{{- $pod := printf "%s-%d" $name $i }}
{{- $address := printf "%s:7080" (include "praetor.host" (dict "root" $ "pod" $pod)) }}
{{- $addresses = append $addresses $address }}
{{- $founders = append $founders (printf "%s=%s" $pod $address) }}
{{- end -}}
image: "{{ $.Values.image.repository }}:{{ include "praetor.text" ($.Values.image.tag | default $.Chart.AppVersion) }}"
imagePullPolicy: {{ $.Values.image.pullPolicy }}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: PRAETOR_NODE_ID, value: $(POD_NAME)}
  - {name: PRAETOR_DATA, value: /data}
  - {name: PRAETOR_LISTEN, value: ":8080"}
  {{- with $.Values.monitoring.port }}
  - {name: PRAETOR_METRICS_LISTEN, value: ":{{ . }}"}
  {{- end }}
  # The service, and the ingress with its TLS, are in front of it.
  - {name: PRAETOR_INSECURE, value: "true"}
  {{- if or (gt (int $.Values.voters) 1) (gt (int $.Values.replicas) 0) }}
  - {name: PRAETOR_RAFT_LISTEN, value: ":7080"}
  - {name: PRAETOR_ADVERTISE, value: {{ printf "%s:7080" (include "praetor.host" (dict "root" $ "pod" "$(POD_NAME)")) | quote }}}
  {{- if eq .component "voter" }}
  - {name: PRAETOR_PEERS, value: {{ join "," $founders | quote }}}
  {{- else }}
  - {name: PRAETOR_JOIN, value: {{ join "," $addresses | quote }}}
  - {name: PRAETOR_JOIN_NONVOTER, value: "true"}
  {{- end }}
  {{- if $.Values.nodeTLS.secretName }}
  - {name: PRAETOR_NODE_TLS_CA, value: /tls/ca.pem}
  - {name: PRAETOR_NODE_TLS_CERT, value: /tls/$(POD_NAME).pem}
  - {name: PRAETOR_NODE_TLS_KEY, value: /tls/$(POD_NAME)-key.pem}
  {{- else }}
  - {name: PRAETOR_NODE_INSECURE, value: "true"}
  {{- end }}
  - {name: PRAETOR_JOIN_SECRET_FILE, value: /secrets/join-secret}
  {{- end }}
  - {name: PRAETOR_OPERATOR_KEY_FILE, value: /secrets/operator-key}
  - {name: PRAETOR_BOOTSTRAP_KEY_FILE, value: /secrets/bootstrap-key}
  - {name: PRAETOR_BOOTSTRAP_TENANT, value: {{ $.Values.tenant | quote }}}
  {{- with $.Values.backup.to }}
  - {name: PRAETOR_BACKUP_DIR, value: {{ . | quote }}}
  {{- end }}
  {{- with $.Values.lake }}
  - {name: PRAETOR_LAKE, value: {{ . | quote }}}
  {{- end }}
  {{- if $.Values.backup.secretName }}
  - {name: AWS_SHARED_CREDENTIALS_FILE, value: /backup/credentials}
  {{- end }}
  {{- range $k, $v := $.Values.settings }}
  - {name: {{ $k }}, value: {{ include "praetor.text" $v | quote }}}
  {{- end }}
resources: {{- toYaml $.Values.resources | nindent 2 }}
volumeMounts:
  - {name: data, mountPath: /data}
  - {name: secrets, mountPath: /secrets, readOnly: true}
  {{- if $.Values.nodeTLS.secretName }}
  - {name: tls, mountPath: /tls, readOnly: true}
  {{- end }}
  {{- if $.Values.backup.secretName }}
  - {name: backup, mountPath: /backup, readOnly: true}
  {{- end }}
  {{- if $.Values.backup.claimName }}
  - {name: backups, mountPath: /backups}
  {{- end }}
{{- end }}

{{/* A StatefulSet of nodes: dict root, name, count, component. */}}
{{- define "praetor.nodes" -}}
{{- $ := .root }}
{{- $name := include "praetor.name" $ }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .name }}
  labels: {{- include "praetor.labels" $ | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .count }}
  # A cluster is founded when all voters run.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "praetor.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ .component }}
  template:
    metadata:
      labels:
        {{- include "praetor.selector" $ | nindent 8 }}
        app.kubernetes.io/component: {{ .component }}
      {{- with $.Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      # Longer than the drain delay and the shutdown timeout together.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false # its variables would look like settings
      {{- with $.Values.serviceAccountName }}
      serviceAccountName: {{ . }}
      {{- end }}
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "praetor.selector" $ | nindent 14 }}
              app.kubernetes.io/component: {{ .component }}
      {{- if and $.Values.backup.restoreFrom (eq .component "voter") }}
      # It refuses a volume that has data. Replicas get theirs from the voters.
      initContainers:
        - name: restore
          args: [snapshot, restore, {{ $.Values.backup.restoreFrom | quote }}, "--earlier-restores={{ int $.Values.backup.earlierRestores }}"]
          {{- include "praetor.container" . | nindent 10 }}
      {{- end }}
      containers:
        - name: praetor
          {{- include "praetor.container" . | nindent 10 }}
          ports:
            - {name: http, containerPort: 8080}
            - {name: nodes, containerPort: 7080}
            {{- with $.Values.monitoring.port }}
            - {name: metrics, containerPort: {{ . }}}
            {{- end }}
          # It answers from the first moment, while a large node restores.
          livenessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: http}, periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 2}
      volumes:
        - {name: secrets, secret: {secretName: {{ include "praetor.secret" $ }}, defaultMode: 288}}
        {{- if $.Values.nodeTLS.secretName }}
        - {name: tls, secret: {secretName: {{ $.Values.nodeTLS.secretName }}, defaultMode: 288}}
        {{- end }}
        {{- if $.Values.backup.secretName }}
        - {name: backup, secret: {secretName: {{ $.Values.backup.secretName }}, defaultMode: 288}}
        {{- end }}
        {{- with $.Values.backup.claimName }}
        - {name: backups, persistentVolumeClaim: {claimName: {{ . }}}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ $.Values.storage.size }}}}
{{- end }}
