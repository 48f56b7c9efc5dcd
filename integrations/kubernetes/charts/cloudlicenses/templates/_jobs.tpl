{{/* Where the jobs find the backups; empty: there are none. */}}
{{- define "cluster.backups" -}}
{{- with .Values.backup }}
{{- if and .claim .s3 }}{{ fail "set either backup.claim or backup.s3" }}{{ end }}
{{- if .claim }}/var/backups/cloudlicenses{{ else }}{{ .s3 }}{{ end }}
{{- end }}
{{- end }}

{{/* A CronJob's name has at most 52 characters. */}}
{{- define "cluster.jobPrefix" -}}
{{ .Release.Name | trunc 45 | trimSuffix "." }}
{{- end }}

{{/* A Job can't be changed, so each revision has its own. */}}
{{- define "cluster.maintenanceJob" -}}
{{ include "cluster.jobPrefix" . }}-{{ .Values.maintenance.mode }}-{{ .Release.Revision }}
{{- end }}

{{/*
The pod template of a job. It takes a dict: root, task (backup, verify, restore or recover), args, and for the last
two data, a node's claim. Only backup has a token, and only the others have the key that opens a backup.
*/}}
{{- define "cluster.jobPod" -}}
{{- $values := .root.Values }}
{{- $backup := eq .task "recover" | ternary dict $values.backup -}}
metadata:
  # Not the nodes' labels, or their Services and their disruption budget would count this pod.
  labels:
    app.kubernetes.io/name: {{ .root.Chart.Name }}-{{ .task }}
    app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with $backup.serviceAccountName }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  {{- with include "cluster.placement" .root }}{{ . | trim | nindent 2 }}{{ end }}
  securityContext: {{- include "cluster.podSecurity" . | nindent 4 }}
  containers:
    - name: {{ .task }}
      image: {{ include "cluster.image" .root | quote }}
      imagePullPolicy: {{ $values.image.pullPolicy }}
      command: [/usr/bin/cloudlicenses, cluster]
      args: {{- toYaml .args | nindent 8 }}
      {{- with $backup.envSecret }}
      envFrom:
        - secretRef: {name: {{ quote . }} }
      {{- end }}
      resources: {{- toYaml $values.resources | nindent 8 }}
      securityContext: {{- include "cluster.containerSecurity" . | nindent 8 }}
      volumeMounts:
        - {name: keys, mountPath: /etc/cloudlicenses/keys, readOnly: true}
        {{- if $backup.claim }}
        - {name: backups, mountPath: /var/backups/cloudlicenses, readOnly: {{ ne .task "backup" }} }
        {{- end }}
        {{- if .data }}
        - {name: data, mountPath: /var/lib/cloudlicenses}
        {{- end }}
  volumes:
    - name: keys
      projected:
        defaultMode: 288 # 0440
        sources:
          {{- if eq .task "backup" }}
          - secret:
              name: {{ include "cluster.caSecret" .root }}
              items: [{key: ca.crt, path: ca.crt}]
          - secret:
              name: {{ $backup.tokenSecret | default (printf "%s-backup" .root.Release.Name) | quote }}
              items: [{key: token, path: token}]
          {{- else }}
          - secret:
              name: {{ include "cluster.keysSecret" .root }}
              items: [{key: kek.key, path: kek.key}]
          {{- end }}
    {{- with $backup.claim }}
    - name: backups
      persistentVolumeClaim: {claimName: {{ quote . }} }
    {{- end }}
    {{- with .data }}
    - name: data
      persistentVolumeClaim: {claimName: {{ . }} }
    {{- end }}
{{- end }}
