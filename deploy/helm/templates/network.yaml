{{- $name := include "testmesh.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "testmesh.nodeLabels" . | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "testmesh.nodeLabels" . | nindent 4 }}
  ports:
    - {name: http, port: {{ .Values.service.port }}, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  labels: {{- include "testmesh.nodeLabels" . | nindent 4 }}
spec:
  clusterIP: None
  # A node becomes ready when it has caught up with its peers, so they must find each other before that.
  publishNotReadyAddresses: true
  selector: {{- include "testmesh.nodeLabels" . | nindent 4 }}
  ports:
    - {name: http, port: 5001, protocol: TCP}
    - {name: gossip, port: 5001, protocol: UDP}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-mesh
  labels: {{- include "testmesh.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "testmesh.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "testmesh.labels" . | nindent 14 }}
      ports:
        - {port: 5001, protocol: TCP}
        - {port: 5001, protocol: UDP}
{{- /* An empty `from` would admit everybody. */}}
{{- if .Values.networkPolicy.clients }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-clients
  labels: {{- include "testmesh.nodeLabels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "testmesh.nodeLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from: {{ toJson .Values.networkPolicy.clients }}
      ports:
        - {port: 5001, protocol: TCP}
{{- end }}
{{- end }}
{{- if .Values.ingress.enabled }}
{{- $host := required "the Ingress needs ingress.host" .Values.ingress.host }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "testmesh.nodeLabels" . | nindent 4 }}
  annotations: {{ toJson .Values.ingress.annotations }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecretName }}
  tls:
    - hosts: [{{ quote $host }}]
      secretName: {{ quote . }}
  {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ $name }}, port: {name: http}}
{{- end }}
