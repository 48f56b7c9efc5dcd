{{/* `helm upgrade --reuse-values` leaves out what an earlier chart lacked, hence the parentheses in (.Values.backup).s3. */}}

{{- define "cluster.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "cluster.labels" -}}
{{ include "cluster.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- end }}

{{- define "cluster.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "cluster.placement" -}}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "cluster.podSecurity" -}}
runAsNonRoot: true
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
fsGroupChangePolicy: OnRootMismatch
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "cluster.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{- define "cluster.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.storage.className }}
storageClassName: {{ . }}
{{- end }}
resources:
  requests: {storage: {{ .Values.storage.size }} }
{{- end }}

{{- define "cluster.keysSecret" -}}
{{ .Values.keysSecret | default (printf "%s-keys" .Release.Name) }}
{{- end }}

{{/* The Secret whose ca.crt verifies the nodes. */}}
{{- define "cluster.caSecret" -}}
{{ if .Values.nodeIssuer }}{{ .Release.Name }}-0-tls{{ else }}{{ include "cluster.keysSecret" . }}{{ end }}
{{- end }}

{{/* Each pod has a name under this one. */}}
{{- define "cluster.peers" -}}
{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "cluster.config" -}}
{{- $domain := required "set domain: tenants are served at <tenant>.<domain>" .Values.domain }}
{{- $join := list }}
{{- range until (int .Values.replicas) }}
{{- $join = append $join (printf "%s-%d.%s.%s:%d" $.Release.Name . (include "cluster.peers" $) $.Values.clusterDomain (int $.Values.ports.gossip)) }}
{{- end }}
{{- $own := dict "domain" $domain "bootstrap_expect" (int .Values.replicas) "join" $join
  "data_dir" "/var/lib/cloudlicenses/data" "kek_file" "/etc/cloudlicenses/keys/kek.key" "join_token_file" "/etc/cloudlicenses/keys/join.token"
  "http" (printf ":%d" (int .Values.ports.http)) "admin" (printf ":%d" (int .Values.ports.admin)) }}
{{- if .Values.tlsSecret }}
{{- $own = merge $own (dict "http_cert" "/etc/cloudlicenses/tls/tls.crt" "http_key" "/etc/cloudlicenses/tls/tls.key") }}
{{- end }}
{{- with .Values.region }}
{{- if ne . (toString (($.Values.config).region | default .)) }}{{ fail "region and config.region differ: set only one" }}{{ end }}
{{- end }}
{{- range concat (keys $own) (list "node_id" "cert_dir" "raft" "gossip" "advertise_admin") }}
{{- if hasKey $.Values.config . }}{{ fail (printf "config.%s is set by the chart" .) }}{{ end }}
{{- end }}
{{- with .Values.region }}{{ $own = set $own "region" . }}{{ end }}
{{- /* Clients follow this address to a tenant's leader, and those outside can't reach a pod's. */}}
{{- $public := printf "https://vendors.%s:%d" $domain (int .Values.service.port) | trimSuffix ":443" }}
{{- toYaml (merge $own .Values.config (dict "advertise_http" $public)) }}
{{- end }}
