{{- $current := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) | int }}
{{- $removed := sub $current (int .Values.replicas) }}
{{- if gt $removed 1 }}
{{- fail (printf "lower replicas one at a time, from %d to %d, so that the quorum keeps its majority" $current (sub $current 1)) }}
{{- else if eq $removed 1 }}
{{- $ids := list }}
{{- range until (int (.Values.brokersPerPod | default 1)) }}{{ $ids = append $ids (add $.Values.replicas (mul . 10000)) }}{{ end }}
{{- $id := join " " $ids }}
# Fails the upgrade before it stops a node that the cluster still needs. --no-hooks skips the check.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-scale-down-check
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {{- include "ottla.clientSelector" . | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "ottla.podDefaults" . | nindent 6 }}
      containers:
        - name: check
          {{- include "ottla.containerDefaults" . | nindent 10 }}
          command:
            - bash
            - -euc
            - |
              printenv CLIENT_PROPERTIES >/tmp/client.properties
              moves=$(ottla cluster drain {{ $id }} --dry-run --output jsonl --config /tmp/client.properties)
              if [[ -n $moves ]]; then
                echo 'Broker {{ $id }} still holds replicas. Run `ottla cluster drain {{ $id }}` first.'
                exit 1
              fi
              # This also finds the dead voter of an unfinished scale-down.
              ottla cluster health --config /tmp/client.properties
          env:
            {{- include "ottla.adminPassword" . | nindent 12 }}
            - name: CLIENT_PROPERTIES
              value: {{ include "ottla.adminProperties" . | quote }}
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 1Gi }
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            - name: cluster-ca
              mountPath: /etc/kafka/secrets
      volumes:
        - name: tmp
          emptyDir: {}
        {{- include "ottla.clusterCaVolume" . | nindent 8 }}
{{- end }}
