{{- $configs := dict .Release.Name .Values.config }}
{{- if .Values.controllers.replicas }}
{{- /* Controllers apply the defaults for new topics, but serve no console. */}}
{{- $config := dict }}
{{- range $key, $value := .Values.config }}
{{- if not (hasPrefix "ottla.console." $key) }}{{ $_ := set $config $key $value }}{{ end }}
{{- end }}
{{- $_ := set $configs (printf "%s-controller" .Release.Name) $config }}
{{- end }}
{{- range $name, $config := $configs }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-config
  labels: {{- include "ottla.labels" $ | nindent 4 }}
data:
  server.properties: |
    # The variables of the pod replace keys of this file.
    {{- include "ottla.properties" $config | trim | nindent 4 }}
    {{- /* In the pod template, this list would restart every node whenever replicas changes. */}}
    controller.quorum.bootstrap.servers={{ include "ottla.controllers" $ }}
{{- end }}
