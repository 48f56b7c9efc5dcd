{{- $mode := (.Values.maintenance).mode | default "" }}
{{- if has $mode (list "restore" "recover") }}
{{- $node := printf "%s-%d" .Release.Name (int .Values.maintenance.node) }}
{{- if ge (int .Values.maintenance.node) (int .Values.replicas) }}{{ fail (printf "maintenance.node: there is no pod %s" $node) }}{{ end }}
{{- $args := list $mode "--data-dir=/var/lib/cloudlicenses/data" "--kek-file=/etc/cloudlicenses/keys/kek.key" }}
{{- if eq $mode "recover" }}
{{- with .Values.maintenance.confirm }}{{ $args = append $args (print "--confirm=" .) }}{{ end }}
{{- else }}
{{- $backups := include "cluster.backups" . | required "set backup.claim or backup.s3: where the backup to restore is" }}
{{- $nodes := list }}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $.Release.Name . }}
{{- $nodes = append $nodes $pod }}
{{- /* Nodes that kept their volumes would go on as the old cluster, and grant the same seats. */}}
{{- if and (ne $pod $node) (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (print "data-" $pod)) }}
{{- fail (printf "the claim data-%s still exists: a restore needs new volumes for all nodes" $pod) }}
{{- end }}
{{- end }}
{{- $args = concat $args (list $backups (print "--node-id=" $node) (print "--nodes=" (join "," $nodes))) }}
{{- with .Values.maintenance.backup }}{{ $args = append $args (print "--backup=" .) }}{{ end }}
{{- with (.Values.config).replicas }}{{ $args = append $args (printf "--replicas=%d" (int .)) }}{{ end }}
# The StatefulSet finds this claim by its name. It must outlast the restore.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $node }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster.selector" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
spec: {{- include "cluster.claim" . | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "cluster.maintenanceJob" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster.labels" . | nindent 4 }}
spec:
  backoffLimit: 0
  template: {{- include "cluster.jobPod" (dict "root" . "task" $mode "args" (concat $args (.Values.maintenance.args | default list)) "data" (print "data-" $node)) | nindent 4 }}
{{- end }}
