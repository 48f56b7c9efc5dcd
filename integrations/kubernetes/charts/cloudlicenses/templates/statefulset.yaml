{{- $keys := include "cluster.keysSecret" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster.labels" . | nindent 4 }}
data:
  server.yaml: | {{- include "cluster.config" . | nindent 4 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster.labels" . | nindent 4 }}
spec:
  replicas: {{ if (.Values.maintenance).mode }}0{{ else }}{{ .Values.replicas }}{{ end }}
  serviceName: {{ .Release.Name }}-peers
  # No node is ready before the others have started. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "cluster.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cluster.labels" . | nindent 8 }}
      annotations: {{- merge (dict "checksum/config" (include "cluster.config" . | sha256sum)) .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      # A Service named cloudlicenses would set CLOUDLICENSES_* variables, which the server reads as settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      # Operators' commands reach the pod's own node by this name, which every node's certificate has. The cluster's DNS
      # may not know the pod's name, or may have an earlier address, for 30 seconds after it starts.
      hostAliases: [{ip: 127.0.0.1, hostnames: [node.cluster.cloudlicenses.internal]}]
      {{- with include "cluster.placement" . }}{{ . | trim | nindent 6 }}{{ end }}
      securityContext: {{- include "cluster.podSecurity" . | nindent 8 }}
      {{- if .Values.oneNodePerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "cluster.selector" . | nindent 18 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "cluster.selector" . | nindent 14 }}
      containers:
        - name: server
          image: {{ include "cluster.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/bin/cloudlicenses]
          # A node is known by its pod's name, so any address may change. Brackets fit IPv4 and IPv6.
          args:
            - server
            - --config=/etc/cloudlicenses/config/server.yaml
            - --node-id=$(POD_NAME)
            - --cert-dir=/etc/cloudlicenses/keys/$(POD_NAME)
            - --raft=[$(POD_IP)]:{{ .Values.ports.raft }}
            - --gossip=[$(POD_IP)]:{{ .Values.ports.gossip }}
            - --advertise-admin=https://$(POD_NAME).{{ include "cluster.peers" . }}:{{ .Values.ports.admin }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            # For operators' commands by kubectl exec.
            - name: CLOUDLICENSES_ADMIN_URL
              value: https://node.cluster.cloudlicenses.internal:{{ .Values.ports.admin }}
          ports:
            - {name: https, containerPort: {{ .Values.ports.http }} }
            - {name: admin, containerPort: {{ .Values.ports.admin }} }
            - {name: raft, containerPort: {{ .Values.ports.raft }} }
            - {name: gossip, containerPort: {{ .Values.ports.gossip }} }
            - {name: gossip-udp, containerPort: {{ .Values.ports.gossip }}, protocol: UDP}
          # There is no liveness probe: a node that can't go on exits, and one that waits for the others must stay.
          readinessProbe:
            httpGet: {path: /readyz, port: admin, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 3
          # A node that drains refuses connections, so the Service drops it first.
          lifecycle:
            preStop: {sleep: {seconds: 5}}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- include "cluster.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/cloudlicenses}
            - {name: config, mountPath: /etc/cloudlicenses/config, readOnly: true}
            - {name: keys, mountPath: /etc/cloudlicenses/keys, readOnly: true}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /etc/cloudlicenses/tls, readOnly: true}
            {{- end }}
            {{- range $i, $name := .Values.extraSecrets }}
            - {name: secret-{{ $i }}, mountPath: /etc/cloudlicenses/secrets/{{ $name }}, readOnly: true}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ .Release.Name }} }
        # A folder for each node, and no subPath, so that renewed files reach running nodes.
        - name: keys
          projected:
            defaultMode: 288 # 0440
            sources:
              {{- if .Values.nodeIssuer }}
              - secret:
                  name: {{ $keys }}
                  items:
                    - {key: kek.key, path: kek.key}
                    - {key: join.token, path: join.token}
                    {{- range until (int .Values.replicas) }}
                    - {key: gossip.key, path: {{ $.Release.Name }}-{{ . }}/gossip.key}
                    {{- end }}
              {{- range until (int .Values.replicas) }}
              {{- $pod := printf "%s-%d" $.Release.Name . }}
              - secret:
                  name: {{ $pod }}-tls
                  items:
                    {{- if eq . 0 }}
                    - {key: ca.crt, path: ca.crt}
                    {{- end }}
                    - {key: ca.crt, path: {{ $pod }}/ca.crt}
                    - {key: tls.crt, path: {{ $pod }}/node.crt}
                    - {key: tls.key, path: {{ $pod }}/node.key}
              {{- end }}
              {{- else }}
              - secret:
                  name: {{ $keys }}
                  items:
                    - {key: ca.crt, path: ca.crt}
                    - {key: kek.key, path: kek.key}
                    - {key: join.token, path: join.token}
                    {{- range until (int .Values.replicas) }}
                    {{- $pod := printf "%s-%d" $.Release.Name . }}
                    - {key: ca.crt, path: {{ $pod }}/ca.crt}
                    - {key: gossip.key, path: {{ $pod }}/gossip.key}
                    - {key: {{ $pod }}.crt, path: {{ $pod }}/node.crt}
                    - {key: {{ $pod }}.key, path: {{ $pod }}/node.key}
                    {{- end }}
              - secret:
                  name: {{ $keys }}
                  optional: true
                  items:
                    {{- range until (int .Values.replicas) }}
                    - {key: ca.crl, path: {{ $.Release.Name }}-{{ . }}/ca.crl}
                    {{- end }}
              {{- end }}
        {{- with .Values.tlsSecret }}
        - name: tls
          secret: {secretName: {{ . }}, defaultMode: 288}
        {{- end }}
        {{- range $i, $name := .Values.extraSecrets }}
        - name: secret-{{ $i }}
          secret: {secretName: {{ $name }}, defaultMode: 288}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {{- include "cluster.claim" . | nindent 8 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "cluster.selector" . | nindent 6 }}
