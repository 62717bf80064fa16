apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  selector: {{- include "ottla.selector" . | nindent 4 }}
    app.kubernetes.io/component: broker
  ports:
    - name: clients
      port: 9092
---
# Gives each node a name of its own. The nodes need these names before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "ottla.selector" . | nindent 4 }}
  ports:
    - name: clients
      port: 9092
    - name: controller
      port: 9093
    - name: nodes
      port: 9094
    - name: http
      port: 8080
