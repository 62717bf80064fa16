{{/* The StatefulSet of the brokers, or of the dedicated controllers. Takes the root context and the component. */}}
{{- define "ottla.nodePool" -}}
{{- $component := .component }}
{{- with .root }}
{{- $isBroker := eq $component "broker" }}
{{- $isController := not (and $isBroker .Values.controllers.replicas) }}
{{- $pool := ternary .Values .Values.controllers $isBroker }}
{{- $name := ternary .Release.Name (printf "%s-controller" .Release.Name) $isBroker }}
{{- $selector := printf "%s\napp.kubernetes.io/component: %s" (include "ottla.selector" .) $component }}
{{- $host := printf "$(POD_NAME).%s" (include "ottla.domain" .) }}
{{- $hasServices := and $isBroker (include "ottla.servicePorts" . | fromJson) }}
{{- $oidcSecret := and $isBroker (.Values.oidc).existingSecret }}
{{- $oauth := ternary ",OAUTHBEARER" "" (hasKey .Values.config "ottla.console.oidc.issuer") }}
{{- $hasRack := and $isBroker .Values.rack.enabled }}
{{- $isExternal := and $isBroker .Values.external.enabled }}
{{- $listeners := ternary (list "CLIENTS://:9092" "NODES://:9094") list $isBroker }}
{{- if $isController }}{{ $listeners = append $listeners "CONTROLLER://:9093" }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ $pool.replicas }}
  {{- if not $isBroker }}
  ordinals:
    start: {{ include "ottla.firstControllerId" . }}
  {{- end }}
  # The nodes elect a leader together, so none of them can be ready alone.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (fromYaml $selector) (include "ottla.labels" . | fromYaml) $pool.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- with $pool.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
        # A change of the config restarts one node after the other.
        checksum/config: {{ toJson .Values.config | sha256sum | quote }}
    spec:
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- include "ottla.podDefaults" . | nindent 6 }}
      affinity: {{ toJson $pool.affinity }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      topologySpreadConstraints:
        {{- if .Values.rack.enabled }}
        - maxSkew: 1
          topologyKey: {{ quote .Values.rack.topologyKey }}
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {{- $selector | nindent 14 }}
        {{- end }}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $selector | nindent 14 }}
      serviceAccountName: {{ .Release.Name }}
      {{- if $hasRack }}
      initContainers: {{- include "ottla.rackContainer" . | nindent 8 }}
      {{- end }}
      containers:
        - name: kafka
          {{- include "ottla.containerDefaults" . | nindent 10 }}
          command:
            - bash
            - -euc
            - |
              {{- if $hasRack }}
              read -r KAFKA_BROKER_RACK </tmp/rack
              export KAFKA_BROKER_RACK
              {{- end }}
              {{- if $isExternal }}
              {{- with .Values.external }}
              port={{ if eq .type "NodePort" }}$((KAFKA_NODE_ID + {{ add1 .nodePort }})){{ else }}9095{{ end }}
              KAFKA_ADVERTISED_LISTENERS+=,EXTERNAL://$POD_NAME.{{ .domain }}:$port
              {{- end }}
              {{- end }}
              exec /etc/confluent/docker/run
          ports:
            {{- if $isBroker }}
            - name: clients
              containerPort: 9092
            - name: nodes
              containerPort: 9094
            {{- end }}
            {{- if $isController }}
            - name: controller
              containerPort: 9093
            {{- end }}
            {{- if $isExternal }}
            - name: external
              containerPort: 9095
            {{- end }}
            - name: http
              containerPort: 8080
            - name: metrics
              containerPort: 9404
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: KAFKA_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- include "ottla.adminPassword" . | nindent 12 }}
            {{- if $hasServices }}
            {{- include "ottla.servicesEnv" . | nindent 12 }}
            {{- end }}
            - name: CLUSTER_ID
              value: {{ include "ottla.clusterId" . | quote }}
            - name: KAFKA_PROCESS_ROLES
              value: {{ $component }}{{ if and $isBroker $isController }},controller{{ end }}
            {{- if and $isBroker (gt (int .Values.brokersPerPod) 1) }}
            - name: KAFKA_OTTLA_MACHINE_BROKERS
              value: {{ int .Values.brokersPerPod | quote }}
            # Two pods can share a node.
            - name: KAFKA_OTTLA_MACHINE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            {{- end }}
            - name: KAFKA_LOG_DIRS
              value: /var/lib/kafka/data/logs
            {{- with sub (int .Values.terminationGracePeriodSeconds) 60 }}
            # The last minute of the grace period is for the shutdown itself.
            - name: KAFKA_OTTLA_SAFE_SHUTDOWN_TIMEOUT_MS
              value: {{ mul . 1000 | quote }}
            {{- end }}
            - name: KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE
              value: {{ quote $isController }}
            # Clients authenticate with a password. Nodes use NODES and CONTROLLER, with their certificate.
            - name: KAFKA_LISTENERS
              value: {{ join "," $listeners }}{{ if $isExternal }},EXTERNAL://:9095{{ end }}
            - name: KAFKA_ADVERTISED_LISTENERS
              value: {{ join "," $listeners | replace "//" (print "//" $host) }}
            - name: KAFKA_LISTENER_SECURITY_PROTOCOL_MAP
              value: CLIENTS:SASL_SSL,CONTROLLER:SSL,NODES:SSL,EXTERNAL:SASL_SSL
            - name: KAFKA_CONTROLLER_LISTENER_NAMES
              value: CONTROLLER
            - name: KAFKA_INTER_BROKER_LISTENER_NAME
              value: NODES
            - name: KAFKA_SSL_CLIENT_AUTH
              value: required
            - name: KAFKA_SSL_KEYSTORE_TYPE
              value: PEM
            - name: KAFKA_SSL_KEYSTORE_LOCATION
              value: /etc/kafka/secrets/tls-combined.pem
            - name: KAFKA_SSL_TRUSTSTORE_TYPE
              value: PEM
            - name: KAFKA_SSL_TRUSTSTORE_LOCATION
              value: /etc/kafka/secrets/ca.crt
            # admin uses PLAIN, so the Secret is the only place of its password. Other users are in the cluster.
            - name: KAFKA_SASL_ENABLED_MECHANISMS
              value: SCRAM-SHA-512,PLAIN{{ $oauth }}
            {{- if $isExternal }}
            - name: KAFKA_LISTENER_NAME_EXTERNAL_SASL_ENABLED_MECHANISMS
              value: SCRAM-SHA-512{{ $oauth }}
            - name: KAFKA_LISTENER_NAME_EXTERNAL_SCRAM___SHA___512_SASL_JAAS_CONFIG
              value: org.apache.kafka.common.security.scram.ScramLoginModule required;
            - name: KAFKA_LISTENER_NAME_EXTERNAL_SSL_KEYSTORE_LOCATION
              value: /etc/kafka/external/tls-combined.pem
            {{- end }}
            {{- if not (hasKey .Values.config "ottla.oauthbearer.deny.local.users") }}
            - name: KAFKA_OTTLA_OAUTHBEARER_DENY_LOCAL_USERS
              value: "true"
            {{- end }}
            {{- if hasKey .Values.config "ottla.console.oidc.issuer" }}
            {{- $accounts := printf "User:admin;User:%s;User:ottla-registry;User:ottla-connect;User:ottla-sql;User:ottla-gateway" .Values.tls.subject }}
            # An account with one of these names at the identity provider must not inherit their permissions.
            - name: KAFKA_OTTLA_OAUTHBEARER_DENIED_PRINCIPALS
              value: {{ list $accounts (get .Values.config "ottla.oauthbearer.denied.principals") | compact | join ";" | quote }}
            {{- end }}
            {{- if $oidcSecret }}
            - name: KAFKA_OTTLA_CONSOLE_OIDC_CLIENT_SECRET_FILE
              value: /etc/kafka/oidc/client-secret
            {{- end }}
            {{- if $isBroker }}
            - name: KAFKA_LISTENER_NAME_CLIENTS_PLAIN_SASL_JAAS_CONFIG
              value: org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="$(ADMIN_PASSWORD)";
            - name: KAFKA_LISTENER_NAME_CLIENTS_SCRAM___SHA___512_SASL_JAAS_CONFIG
              value: org.apache.kafka.common.security.scram.ScramLoginModule required;
            {{- end }}
            - name: KAFKA_OTTLA_METRICS_ADDRESS
              value: 0.0.0.0:9404
            - name: KAFKA_OTTLA_METRICS_CERTIFICATE_LISTENER
              value: {{ ternary "CLIENTS" "CONTROLLER" $isBroker }}
            - name: KAFKA_OTTLA_METRICS_TOKEN_FILE
              value: /etc/kafka/metrics/token
            - name: KAFKA_AUTHORIZER_CLASS_NAME
              value: org.apache.kafka.metadata.authorizer.StandardAuthorizer
            - name: KAFKA_SUPER_USERS
              value: {{ list "User:admin" (print "User:" .Values.tls.subject) (get .Values.config "super.users") | compact | join ";" | quote }}
            {{- with $pool.env }}{{ toYaml . | nindent 12 }}{{ end }}
          startupProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 2
            failureThreshold: 450
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson $pool.resources }}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            - name: data
              mountPath: /var/lib/kafka/data
            - name: config
              mountPath: /mnt/shared/config
            - name: metrics
              mountPath: /etc/kafka/metrics
            - name: tls
              mountPath: /etc/kafka/secrets
            - name: admin
              mountPath: /etc/kafka/admin
            {{- if $oidcSecret }}
            - name: oidc
              mountPath: /etc/kafka/oidc
            {{- end }}
            {{- if $hasServices }}
            - name: services-ca
              mountPath: /etc/ottla/tls
            {{- end }}
            {{- if $isExternal }}
            - name: external-tls
              mountPath: /etc/kafka/external
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- if $hasServices }}
        - name: services-ca
          secret:
            secretName: {{ include "ottla.servicesSecret" . }}
            items:
              - { key: ca.crt, path: ca.crt }
        {{- end }}
        - name: config
          configMap:
            name: {{ $name }}-config
        # 288 is the mode 0440.
        - name: tls
          secret:
            secretName: {{ include "ottla.tlsSecret" . }}
            defaultMode: 288
        - name: metrics
          secret:
            secretName: {{ include "ottla.metricsSecret" . }}
            defaultMode: 288
        - name: admin
          secret:
            secretName: {{ include "ottla.adminSecret" . }}
            defaultMode: 288
        {{- if $isExternal }}
        - name: external-tls
          secret:
            secretName: {{ include "ottla.externalSecret" . }}
            defaultMode: 288
        {{- end }}
        {{- if $hasRack }}
        {{- include "ottla.rackTokenVolume" . | nindent 8 }}
        {{- end }}
        {{- with $oidcSecret }}
        - name: oidc
          secret:
            secretName: {{ . | quote }}
            defaultMode: 288
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec: {{- include "ottla.claim" $pool.storage | nindent 8 }}
{{- end }}
{{- end }}
