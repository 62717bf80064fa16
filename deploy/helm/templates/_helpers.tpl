{{- define "ottla.selector" -}}
app.kubernetes.io/name: ottla
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "ottla.labels" -}}
{{ include "ottla.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The name of a node is the name of its pod in this domain. */}}
{{- define "ottla.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "ottla.bootstrap" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc
{{- end }}

{{/* Dedicated controllers share the id space of the brokers. */}}
{{- define "ottla.firstControllerId" -}}
{{ if .Values.controllers.replicas }}1000{{ else }}0{{ end }}
{{- end }}

{{- define "ottla.controllers" -}}
{{- $name := print .Release.Name (empty .Values.controllers.replicas | ternary "" "-controller") }}
{{- range $index := until (.Values.controllers.replicas | default .Values.replicas | int) -}}
{{ if $index }},{{ end }}{{ $name }}-{{ include "ottla.firstControllerId" $ | add $index }}.{{ include "ottla.domain" $ }}:9093
{{- end -}}
{{- end }}

{{/*
16 bytes in base64. The last character has only two bits, and differs with dedicated controllers: brokers with old
volumes must refuse a new, empty quorum, which does not know their topics.
*/}}
{{- define "ottla.clusterId" -}}
{{- $last := empty .Values.controllers.replicas | ternary "A" "Q" -}}
{{ .Values.clusterId | default (print (include "ottla.bootstrap" . | sha256sum | trunc 21) $last) }}
{{- end }}

{{- define "ottla.externalSecret" -}}
{{ .Values.external.existingSecret | default (printf "%s-external-tls" .Release.Name) }}
{{- end }}

{{- define "ottla.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" .Release.Name) }}
{{- end }}

{{- define "ottla.metricsSecret" -}}
{{ .Values.metrics.existingSecret | default (printf "%s-metrics" .Release.Name) }}
{{- end }}

{{- define "ottla.adminSecret" -}}
{{ .Values.admin.existingSecret | default (printf "%s-admin" .Release.Name) }}
{{- end }}

{{/* The client port of each broker in a pod, as items of a NetworkPolicy. */}}
{{- define "ottla.clientPorts" -}}
{{- range until (int (.Values.brokersPerPod | default 1)) }}
- port: {{ add 9092 (mul . 100) }}
{{- end }}
{{- end }}
