{{- $backups := include "cluster.backups" . }}
{{- if $backups }}
{{- $args := list "backup" (print "--to=" $backups) (printf "--keep=%d" (int .Values.backup.keep))
  "--ca-file=/etc/cloudlicenses/keys/ca.crt" "--admin-token-file=/etc/cloudlicenses/keys/token" }}
{{- /* The last address is tried first. */}}
{{- range reverse (until (int .Values.replicas)) }}
{{- $args = append $args (printf "--admin=https://%s-%d.%s:%d" $.Release.Name . (include "cluster.peers" $) (int $.Values.ports.admin)) }}
{{- end }}
{{- $backup := dict "task" "backup" "schedule" .Values.backup.schedule "retries" 6 "args" $args }}
{{- $verify := dict "task" "verify" "schedule" .Values.backup.verifySchedule "retries" 1 "args" (list "backup" "verify"
  $backups "--kek-file=/etc/cloudlicenses/keys/kek.key") }}
{{- range list $backup $verify }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "cluster.jobPrefix" $ }}-{{ .task }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "cluster.labels" $ | nindent 4 }}
spec:
  schedule: {{ required "backup lacks a schedule: use --reset-then-reuse-values instead of --reuse-values" .schedule | quote }}
  timeZone: Etc/UTC
  # A Job whose machine is lost stays active past its deadline, so Forbid would skip all later ones. Replace would end
  # a backup that takes longer than the schedule's interval. Backups may overlap.
  concurrencyPolicy: Allow
  suspend: {{ not (empty ($.Values.maintenance).mode) }}
  jobTemplate:
    spec:
      {{- /* --reuse-values leaves out values that the earlier chart didn't have. */}}
      activeDeadlineSeconds: {{ $.Values.backup.activeDeadlineSeconds | default 21600 | int }}
      backoffLimit: {{ .retries }}
      template: {{- include "cluster.jobPod" (set . "root" $) | nindent 8 }}
{{- end }}
{{- end }}
