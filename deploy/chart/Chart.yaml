apiVersion: v2
name: lts
description: LTS over gRPC, a distributed job scheduler. One release for each namespace.
version: 0.26.0
appVersion: 0.26.0
kubeVersion: ">=1.27.0-0"
