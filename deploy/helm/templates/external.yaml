{{- if .Values.external.enabled }}
{{- $external := .Values.external }}
{{- $domain := required "external.domain is required, because clients verify the name of each broker" $external.domain }}
{{- $isNodePort := eq $external.type "NodePort" }}
{{- if and $isNodePort $external.sourceRanges }}
{{- fail "external.sourceRanges applies only to a LoadBalancer. Restrict node ports with a firewall" }}
{{- end }}
{{- /* The first Service is for bootstrapping, and each other one selects a single broker. */}}
{{- range $index := until (add1 .Values.replicas | int) }}
{{- $name := ternary $.Release.Name (printf "%s-%d" $.Release.Name (sub $index 1)) (eq $index 0) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-external
  labels: {{- include "ottla.labels" $ | nindent 4 }}
  annotations: {{ merge (dict "external-dns.alpha.kubernetes.io/hostname" (print $name "." $domain)) $external.annotations | toJson }}
spec:
  type: {{ $external.type }}
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{- include "ottla.selector" $ | nindent 4 }}
    app.kubernetes.io/component: broker
  {{- if $index }}
    statefulset.kubernetes.io/pod-name: {{ $name }}
  # A broker can lead partitions while it catches up on others, or defers its shutdown.
  publishNotReadyAddresses: true
  {{- end }}
  ports:
    - name: external
      port: 9095
      {{- if $isNodePort }}
      nodePort: {{ add $external.nodePort $index }}
      {{- end }}
{{- end }}
{{- if not $external.existingSecret }}
{{- $secret := include "ottla.externalSecret" . }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace $secret).data | default dict }}
{{- if ne (get $data "domain") (b64enc $domain) }}
{{- $ca := genCA (printf "Kafka at %s" $domain | trunc 64) 3650 }}
{{- $server := genSignedCert "external" nil (list (print "*." $domain)) 3650 $ca }}
{{- $data = dict "domain" (b64enc $domain) "ca.crt" (b64enc $ca.Cert) "tls-combined.pem" (print $server.Key $server.Cert | b64enc) }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
data: {{- toYaml $data | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-external-ca
  labels: {{- include "ottla.labels" . | nindent 4 }}
data:
  ca.crt: {{ index $data "ca.crt" | b64dec | quote }}
{{- end }}
{{- end }}
