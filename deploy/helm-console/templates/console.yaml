{{- if not .Values.clusters }}
{{- fail "name at least one Kafka cluster in clusters" }}
{{- end }}
{{- if not (or .Values.certificateKey .Values.trustedProxies) }}
{{- fail "the console needs TLS: set certificateKey, or the networks of your TLS proxy in trustedProxies" }}
{{- end }}
{{- if and (or .Values.usersKey .Values.certificateKey) (not .Values.existingSecret) }}
{{- fail "usersKey and certificateKey name keys of existingSecret, which is not set" }}
{{- end }}
{{- $profiles := include "console.profiles" . }}
{{- $scheme := ternary "HTTPS" "HTTP" (ne .Values.certificateKey "") }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "console.labels" . | nindent 4 }}
data:
  profiles.json: {{ quote $profiles }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "console.labels" . | nindent 4 }}
spec:
  # Sessions live in the memory of one process.
  replicas: 1
  selector:
    matchLabels: {{- include "console.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "console.labels" . | nindent 8 }}
      annotations:
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
        checksum/config: {{ sha256sum $profiles | quote }}
    spec:
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      # A Service named ottla-registry or ottla-sql would add variables that resemble the console's settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      containers:
        - name: console
          image: {{ quote .Values.image }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          command: [ottla, console]
          args:
            - --host=0.0.0.0
            {{- range keys .Values.clusters | sortAlpha }}
            - {{ print "--profile=" . | quote }}
            {{- end }}
            {{- with .Values.trustedProxies }}
            - {{ print "--trusted-proxies=" (join "," .) | quote }}
            {{- end }}
            {{- with .Values.certificateKey }}
            - {{ print "--certificate=/etc/ottla/secrets/" . | quote }}
            {{- end }}
            {{- with .Values.usersKey }}
            - {{ print "--users=/etc/ottla/secrets/" . | quote }}
            {{- end }}
            {{- with .Values.basePath }}
            - {{ print "--base-path=" . | quote }}
            {{- end }}
            {{- range .Values.args }}
            - {{ quote . }}
            {{- end }}
          ports:
            - name: http
              containerPort: 8080
          env:
            - { name: XDG_CONFIG_HOME, value: /etc/ottla/config }
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          startupProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: config, mountPath: /etc/ottla/config/ottla }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.existingSecret }}
            - { name: secrets, mountPath: /etc/ottla/secrets }
            {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ .Release.Name }} } }
        - { name: tmp, emptyDir: {} }
        {{- with .Values.existingSecret }}
        - { name: secrets, secret: { secretName: {{ quote . }}, defaultMode: 288 } }
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "console.labels" . | nindent 4 }}
spec:
  selector: {{- include "console.labels" . | nindent 4 }}
  ports:
    - name: {{ lower $scheme }}
      port: 8080
{{- with .Values.ingress }}
{{- if .host }}
{{- $publicPath := (urlParse (get $.Values.oidc "public.url")).path }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $.Release.Name }}
  labels: {{- include "console.labels" $ | nindent 4 }}
  annotations: {{ toJson .annotations }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote .host }}]
      {{- with .tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          - path: {{ $.Values.basePath | default $publicPath | default "/" | quote }}
            pathType: Prefix
            backend:
              service:
                name: {{ $.Release.Name }}
                port: { number: 8080 }
{{- end }}
{{- end }}
