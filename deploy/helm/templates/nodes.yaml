{{- $name := include "testmesh.name" . }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $hosts := list $name $service (printf "%s.svc" $service) (printf "%s.svc.%s" $service .Values.clusterDomain) }}
{{- $hosts = concat $hosts (list (printf "$(POD_NAME).%s" (include "testmesh.peers" .))) .Values.hosts }}
{{- if .Values.ingress.enabled }}{{ $hosts = append $hosts .Values.ingress.host }}{{ end }}
{{- $options := dict "host" $hosts "token-file" "/var/lib/testmesh-secrets/tokens" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "testmesh.nodeLabels" . | nindent 4 }}
spec:
  replicas: {{ .Values.nodes.replicas }}
  serviceName: {{ $name }}-peers
  # All start together, because no node is special. An update still replaces one at a time, which suits
  # new options but not a new release (docs/operators/upgrading.md).
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "testmesh.nodeLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "testmesh.nodeLabels" . | nindent 8 }}
    spec:
      {{- include "testmesh.pod" (dict "root" . "values" .Values.nodes "options" $options "secrets" (list "cluster.key" "tokens")) | nindent 6 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "testmesh.nodeLabels" . | nindent 20 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.nodes.storageClassName }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.nodes.storage }}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "testmesh.nodeLabels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "testmesh.nodeLabels" . | nindent 6 }}
