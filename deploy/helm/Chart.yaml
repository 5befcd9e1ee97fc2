apiVersion: v2
name: testmesh
description: Runs Python test suites in sandboxes and gives marks
type: application
version: 0.10.0
appVersion: "0.10.0"
kubeVersion: ">=1.30.0-0" # appArmorProfile
