{{- if and (not .Values.tls.existingSecret) (ne .Values.tls.subject "CN=node") }}
{{- fail "tls.subject describes your own certificate: set tls.existingSecret too" }}
{{- end }}
{{- if hasKey .Values.config "ottla.safe.shutdown.timeout.ms" }}
{{- fail "set terminationGracePeriodSeconds instead of ottla.safe.shutdown.timeout.ms" }}
{{- end }}
{{- if and .Values.external.enabled (gt (int .Values.brokersPerPod) 1) }}
{{- fail "external.enabled exposes one broker per pod: set brokersPerPod to 1, and raise replicas instead" }}
{{- end }}
{{- $brokers := include "ottla.nodePool" (dict "root" . "component" "broker") }}
{{- /* A variable would silently override a key of the config, unless the chart merges the two. */}}
{{- $merged := list "super.users" "ottla.oauthbearer.denied.principals" }}
{{- $reserved := list "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS" "KAFKA_CONTROLLER_QUORUM_VOTERS" "KAFKA_LOG_DIR" "KAFKA_OTTLA_MACHINE_BROKERS" "KAFKA_OTTLA_MACHINE_PORT_STEP" }}
{{- if .Values.rack.enabled }}{{ $reserved = append $reserved "KAFKA_BROKER_RACK" }}{{ end }}
{{- range (first (fromYaml $brokers).spec.template.spec.containers).env }}{{ $reserved = append $reserved .name }}{{ end }}
{{- range $key, $_ := .Values.config }}
{{- $variable := $key | replace "_" "__" | replace "-" "___" | replace "." "_" | upper | print "KAFKA_" }}
{{- if and (has $variable $reserved) (not (has $key $merged)) }}
{{- fail (printf "remove %s from config: the chart manages this setting" $key) }}
{{- end }}
{{- end }}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $controllers := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-controller" .Release.Name) }}
{{- if ne (empty $controllers) (empty .Values.controllers.replicas) }}
{{- fail "an installed release cannot switch between combined and dedicated controllers. Install a second release, and mirror the data" }}
{{- end }}
{{- if lt (int .Values.controllers.replicas) (dig "spec" "replicas" 0 $controllers | int) }}
{{- fail "lowering controllers.replicas would stop voters that the quorum still counts. See Dedicated controllers in docs/operate/deploy.md" }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
---
{{- $brokers }}
{{- if .Values.controllers.replicas }}
---
{{- include "ottla.nodePool" (dict "root" . "component" "controller") }}
{{- end }}
