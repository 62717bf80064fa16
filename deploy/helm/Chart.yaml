apiVersion: v2
name: ottla
description: A Kafka cluster of Ottla nodes, with TLS, authentication and a NetworkPolicy
type: application
version: 0.1.0
appVersion: 0.1.0
# The id of a node is the label with the index of its pod.
kubeVersion: ">=1.28.0-0"
