apiVersion: v2
name: daybook
description: A Daybook service, as one instance or as a cluster
type: application
version: 0.6.0
kubeVersion: ">=1.27.0-0"
