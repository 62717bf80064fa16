apiVersion: v2
name: ottla-console
description: The Ottla console for any Kafka cluster, with single sign-on and roles
type: application
version: 0.1.0
appVersion: 0.1.0
