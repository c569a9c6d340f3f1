apiVersion: v1
kind: Service
metadata:
  name: {{ include "praetor.name" . }}
  labels: {{- include "praetor.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "praetor.selector" . | nindent 4 }}
  ports:
    - {name: http, port: {{ .Values.service.port }}, targetPort: http}
    {{- with .Values.monitoring.port }}
    - {name: metrics, port: {{ . }}, targetPort: metrics}
    {{- end }}
---
# Names of the single nodes. They must be found before the nodes are ready: only together do they become so.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "praetor.name" . }}-nodes
  labels: {{- include "praetor.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "praetor.selector" . | nindent 4 }}
  ports:
    - {name: nodes, port: 7080, targetPort: nodes}
{{- if gt (int .Values.voters) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "praetor.name" . }}
  labels: {{- include "praetor.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "praetor.selector" . | nindent 6 }}
      app.kubernetes.io/component: voter
{{- end }}
{{- if .Values.ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "praetor.name" . }}
  labels: {{- include "praetor.labels" . | nindent 4 }}
  {{- with .Values.ingress.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  rules:
    - host: {{ .Values.ingress.host | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: {{ include "praetor.name" . }}, port: {name: http}}}
  {{- with .Values.ingress.tls }}
  tls: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
