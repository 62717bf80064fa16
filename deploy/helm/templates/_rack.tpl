{{/* Writes a label of the pod's machine to /tmp/rack. The downward API cannot expose it. */}}
{{- define "ottla.rackContainer" -}}
- name: rack
  {{- include "ottla.containerDefaults" . | nindent 2 }}
  command:
    - node
    - --input-type=module
    - --eval
    - |
      import { readFileSync, writeFileSync } from 'node:fs'
      const { NODE_NAME, LABEL } = process.env
      const headers = { authorization: `Bearer ${readFileSync('/etc/kubernetes/token')}` }
      const response = await fetch(`https://kubernetes.default.svc/api/v1/nodes/${NODE_NAME}`, { headers })
      if (!response.ok) throw new Error(`cannot read node ${NODE_NAME}: ${await response.text()}`)
      const rack = (await response.json()).metadata.labels[LABEL]
      if (!rack) throw new Error(`node ${NODE_NAME} has no label ${LABEL}. Add it, or change rack.topologyKey`)
      writeFileSync('/tmp/rack', `${rack}\n`)
  env:
    - name: NODE_NAME
      valueFrom:
        fieldRef:
          fieldPath: spec.nodeName
    - name: LABEL
      value: {{ quote .Values.rack.topologyKey }}
    - name: NODE_EXTRA_CA_CERTS
      value: /etc/kubernetes/ca.crt
  # Equal resources preserve the pod's QoS class.
  resources: {{ toJson .Values.resources }}
  volumeMounts:
    - name: tmp
      mountPath: /tmp
    - name: api-token
      mountPath: /etc/kubernetes
{{- end }}

{{/* Only the init container mounts this, so the broker has no access to the Kubernetes API. */}}
{{- define "ottla.rackTokenVolume" -}}
- name: api-token
  projected:
    sources:
      - serviceAccountToken: { path: token }
      - configMap: { name: kube-root-ca.crt }
{{- end }}
