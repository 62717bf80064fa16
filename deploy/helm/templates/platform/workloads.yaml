{{- $host := printf "$(POD_NAME).%s" (include "ottla.servicesDomain" .) }}
{{- range $name, $port := include "ottla.servicePorts" . | fromJson }}
{{- $service := index $.Values.services $name }}
{{- $secret := include "ottla.servicesSecret" $ }}
{{- $password := dict "secretKeyRef" (dict "name" $secret "key" (printf "%s-password" $name)) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
data:
  service.properties: |
    {{- include "ottla.clientProperties" $ | nindent 4 }}
    sasl.mechanism=SCRAM-SHA-512
    sasl.username=ottla-{{ $name }}
    {{- include "ottla.properties" $service.config | nindent 4 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
spec:
  serviceName: {{ $.Release.Name }}-services
  replicas: {{ $service.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "ottla.clientSelector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $name }}
  template:
    metadata:
      labels: {{- include "ottla.clientSelector" $ | nindent 8 }}
        app.kubernetes.io/component: {{ $name }}
      annotations:
        {{- with $service.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
        checksum/config: {{ toJson $service.config | sha256sum | quote }}
    spec:
      terminationGracePeriodSeconds: 60
      {{- include "ottla.podDefaults" $ | nindent 6 }}
      affinity: {{ toJson $service.affinity }}
      initContainers:
        # Only this container sees the password of admin.
        - name: account
          {{- include "ottla.containerDefaults" $ | nindent 10 }}
          workingDir: /etc/ottla/accounts
          command:
            - bash
            - -euc
            - |
              # A service that found fewer registered brokers would create its topics with fewer replicas.
              until (($(ottla cluster info --output jsonl --config admin.properties | wc -l) >= 3)); do sleep 5; done
              printenv PASSWORD | bash create.sh ottla-{{ $name }} admin.properties
              # Callers of the services log in with SCRAM.
              printenv ADMIN_PASSWORD | bash create.sh admin admin.properties
              { cat ../defaults/service.properties; echo "sasl.password=${PASSWORD//\\/\\\\}"; } >../config/service.properties
          env:
            {{- include "ottla.adminPassword" $ | nindent 12 }}
            - name: PASSWORD
              valueFrom: {{ toJson $password }}
          resources: {{ toJson $service.resources }}
          volumeMounts:
            - { name: accounts, mountPath: /etc/ottla/accounts }
            - { name: defaults, mountPath: /etc/ottla/defaults }
            - { name: config, mountPath: /etc/ottla/config }
            - { name: cluster-ca, mountPath: /etc/kafka/secrets }
            - { name: account-tmp, mountPath: /tmp }
      containers:
        - name: {{ $name }}
          {{- include "ottla.containerDefaults" $ | nindent 10 }}
          {{- $url := printf "--advertised-url=https://%s:%v" $host $port }}
          {{- if eq $name "registry" }}
          command: [ottla, registry, "--advertised-host={{ $host }}"]
          {{- else if eq $name "connect" }}
          command: [ottla, connect, start, -X, "rest.advertised.host.name={{ $host }}"]
          {{- else if eq $name "gateway" }}
          command: [ottla, gateway, {{ quote $url }}]
          {{- else }}
          command: [ottla, sql, server, {{ quote $url }}, --state-dir=/var/lib/kafka/data/sql]
          {{- end }}
          args:
            - --config=/etc/ottla/config/service.properties
            - --certificate=/etc/ottla/tls/tls-combined.pem
            - --host=0.0.0.0
            {{- range $service.args }}
            - {{ quote . }}
            {{- end }}
          ports:
            - name: https
              containerPort: {{ $port }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- include "ottla.servicesEnv" $ | nindent 12 }}
            {{- if eq $name "gateway" }}
            - name: OTTLA_GATEWAY_SECRET
              valueFrom:
                secretKeyRef: { name: {{ $secret }}, key: gateway-secret }
            {{- end }}
            {{- range $service.env }}
            - {{ toJson . }}
            {{- end }}
          startupProbe:
            httpGet: { path: /healthz, port: https, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe:
            httpGet: { path: /readyz, port: https, scheme: HTTPS }
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet: { path: /healthz, port: https, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson $service.resources }}
          volumeMounts:
            - { name: config, mountPath: /etc/ottla/config, readOnly: true }
            - { name: tls, mountPath: /etc/ottla/tls }
            - { name: cluster-ca, mountPath: /etc/kafka/secrets }
            - { name: tmp, mountPath: /tmp }
            {{- if $service.storage }}
            - { name: state, mountPath: /var/lib/kafka/data }
            {{- end }}
      volumes:
        - { name: accounts, configMap: { name: {{ $.Release.Name }}-accounts } }
        - { name: defaults, configMap: { name: {{ $.Release.Name }}-{{ $name }} } }
        - { name: config, emptyDir: { medium: Memory } }
        - { name: account-tmp, emptyDir: { medium: Memory } }
        - { name: tmp, emptyDir: {} }
        {{- include "ottla.clusterCaVolume" $ | nindent 8 }}
        - name: tls
          secret:
            secretName: {{ $secret }}
            defaultMode: 288
            items:
              - { key: ca.crt, path: ca.crt }
              - { key: tls-combined.pem, path: tls-combined.pem }
  {{- with $service.storage }}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec: {{- include "ottla.claim" . | nindent 8 }}
  {{- end }}
{{- end }}
