{{- $names := dict "broker" .Release.Name }}
{{- if .Values.controllers.replicas }}{{ $_ := set $names "controller" (printf "%s-controller" .Release.Name) }}{{ end }}
{{- range $component, $name := $names }}
---
# Kubernetes drains one machine at a time, which preserves two replicas of each partition and a majority of the voters.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "ottla.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}
{{- end }}
