{{- if (.Values.podMonitor).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- merge dict (.Values.podMonitor.labels | default dict) (include "cluster.labels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "cluster.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: admin
      path: /metrics
      scheme: https
      interval: 15s
      tlsConfig:
        # Prometheus calls a pod's address, which no certificate has. Every node's has this name.
        serverName: node.cluster.cloudlicenses.internal
        ca:
          secret: {name: {{ include "cluster.caSecret" . }}, key: ca.crt}
      # The alert rules and the dashboard need these labels.
      relabelings:
        - {action: replace, targetLabel: job, replacement: cloudlicenses}
        - {action: replace, targetLabel: cluster, replacement: {{ .Release.Namespace }}/{{ .Release.Name }} }
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
