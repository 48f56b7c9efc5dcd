{{- if .Values.nodeIssuer }}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $.Release.Name . }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $pod }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "cluster.labels" $ | nindent 4 }}
spec:
  secretName: {{ $pod }}-tls
  issuerRef: {{ toJson $.Values.nodeIssuer }}
  commonName: {{ $pod }}
  dnsNames:
    - node.cluster.cloudlicenses.internal
    - {{ $pod }}.{{ include "cluster.peers" $ }}
    {{- if not $.Values.tlsSecret }}
    - {{ quote $.Values.domain }}
    - "*.{{ $.Values.domain }}"
    {{- end }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
{{- end }}
{{- end }}
