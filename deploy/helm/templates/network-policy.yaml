{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "ottla.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "ottla.selector" . | nindent 14 }}
    - from:
        - podSelector:
            matchLabels: {{- include "ottla.clientSelector" . | nindent 14 }}
      ports: {{- include "ottla.clientPorts" $ | trim | nindent 8 }}
    {{- if .Values.external.enabled }}
    # Load balancers and node ports replace the client's address, so no peer can be named here.
    - ports:
        - port: 9095
    {{- end }}
    {{- /* A rule with an empty list of peers would allow everybody. */}}
    {{- with .Values.networkPolicy.clients }}
    - from: {{- toYaml . | nindent 8 }}
      ports: {{- include "ottla.clientPorts" $ | trim | nindent 8 }}
    {{- end }}
    {{- with .Values.networkPolicy.http }}
    - from: {{- toYaml . | nindent 8 }}
      ports:
        - port: 8080
    {{- end }}
{{- end }}
