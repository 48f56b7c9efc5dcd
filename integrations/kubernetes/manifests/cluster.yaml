# Made of charts/cloudlicenses by `make generate`.
---
# Source: cloudlicenses/templates/statefulset.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cloudlicenses
  namespace: cloudlicenses
  labels:
    app.kubernetes.io/name: cloudlicenses
    app.kubernetes.io/instance: "cloudlicenses"
    app.kubernetes.io/version: "1.2.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: cloudlicenses
      app.kubernetes.io/instance: "cloudlicenses"

---
# Source: cloudlicenses/templates/statefulset.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: cloudlicenses
  namespace: cloudlicenses
  labels:
    app.kubernetes.io/name: cloudlicenses
    app.kubernetes.io/instance: "cloudlicenses"
    app.kubernetes.io/version: "1.2.0"
data:
  server.yaml: |
    admin: :8081
    advertise_http: https://vendors.licenses.example.com
    bootstrap_expect: 3
    data_dir: /var/lib/cloudlicenses/data
    domain: licenses.example.com
    election_timeout: 500ms
    http: :8443
    join:
    - cloudlicenses-0.cloudlicenses-peers.cloudlicenses.svc.cluster.local:7001
    - cloudlicenses-1.cloudlicenses-peers.cloudlicenses.svc.cluster.local:7001
    - cloudlicenses-2.cloudlicenses-peers.cloudlicenses.svc.cluster.local:7001
    join_token_file: /etc/cloudlicenses/keys/join.token
    kek_file: /etc/cloudlicenses/keys/kek.key
    region: eu-central
---
# Source: cloudlicenses/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: cloudlicenses
  namespace: cloudlicenses
  labels:
    app.kubernetes.io/name: cloudlicenses
    app.kubernetes.io/instance: "cloudlicenses"
    app.kubernetes.io/version: "1.2.0"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: cloudlicenses
    app.kubernetes.io/instance: "cloudlicenses"
  ports:
    - {name: https, port: 443, targetPort: https}
---
# Source: cloudlicenses/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: cloudlicenses-peers
  namespace: cloudlicenses
  labels:
    app.kubernetes.io/name: cloudlicenses
    app.kubernetes.io/instance: "cloudlicenses"
    app.kubernetes.io/version: "1.2.0"
spec:
  clusterIP: None
  # Nodes are ready only once they have found each other.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: cloudlicenses
    app.kubernetes.io/instance: "cloudlicenses"
  ports:
    - {name: admin, port: 8081 }
    - {name: raft, port: 7000 }
    - {name: gossip, port: 7001 }
    - {name: gossip-udp, port: 7001, protocol: UDP}

---
# Source: cloudlicenses/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cloudlicenses
  namespace: cloudlicenses
  labels:
    app.kubernetes.io/name: cloudlicenses
    app.kubernetes.io/instance: "cloudlicenses"
    app.kubernetes.io/version: "1.2.0"
spec:
  replicas: 3
  serviceName: cloudlicenses-peers
  # No node is ready before the others have started. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: cloudlicenses
      app.kubernetes.io/instance: "cloudlicenses"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: cloudlicenses
        app.kubernetes.io/instance: "cloudlicenses"
        app.kubernetes.io/version: "1.2.0"
      annotations:
        checksum/config: 0adfe581c07781aa5fd08dc7da30549c0f39fde2e67186cb4d391f7537e26c05
    spec:
      automountServiceAccountToken: false
      # A Service named cloudlicenses would set CLOUDLICENSES_* variables, which the server reads as settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      # Operators' commands reach the pod's own node by this name, which every node's certificate has. The cluster's DNS
      # may not know the pod's name, or may have an earlier address, for 30 seconds after it starts.
      hostAliases: [{ip: 127.0.0.1, hostnames: [node.cluster.cloudlicenses.internal]}]
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: cloudlicenses
                  app.kubernetes.io/instance: "cloudlicenses"
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: cloudlicenses
              app.kubernetes.io/instance: "cloudlicenses"
      containers:
        - name: server
          image: "cloudlicenses:1.2.0"
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/cloudlicenses]
          # A node is known by its pod's name, so any address may change. Brackets fit IPv4 and IPv6.
          args:
            - server
            - --config=/etc/cloudlicenses/config/server.yaml
            - --node-id=$(POD_NAME)
            - --cert-dir=/etc/cloudlicenses/keys/$(POD_NAME)
            - --raft=[$(POD_IP)]:7000
            - --gossip=[$(POD_IP)]:7001
            - --advertise-admin=https://$(POD_NAME).cloudlicenses-peers.cloudlicenses.svc:8081
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            # For operators' commands by kubectl exec.
            - name: CLOUDLICENSES_ADMIN_URL
              value: https://node.cluster.cloudlicenses.internal:8081
          ports:
            - {name: https, containerPort: 8443 }
            - {name: admin, containerPort: 8081 }
            - {name: raft, containerPort: 7000 }
            - {name: gossip, containerPort: 7001 }
            - {name: gossip-udp, containerPort: 7001, protocol: UDP}
          # There is no liveness probe: a node that can't go on exits, and one that waits for the others must stay.
          readinessProbe:
            httpGet: {path: /readyz, port: admin, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 3
          # A node that drains refuses connections, so the Service drops it first.
          lifecycle:
            preStop: {sleep: {seconds: 5}}
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/cloudlicenses}
            - {name: config, mountPath: /etc/cloudlicenses/config, readOnly: true}
            - {name: keys, mountPath: /etc/cloudlicenses/keys, readOnly: true}
      volumes:
        - name: config
          configMap: {name: cloudlicenses }
        # A folder for each node, and no subPath, so that renewed files reach running nodes.
        - name: keys
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret:
                  name: cloudlicenses-keys
                  items:
                    - {key: ca.crt, path: ca.crt}
                    - {key: kek.key, path: kek.key}
                    - {key: join.token, path: join.token}
                    - {key: ca.crt, path: cloudlicenses-0/ca.crt}
                    - {key: gossip.key, path: cloudlicenses-0/gossip.key}
                    - {key: cloudlicenses-0.crt, path: cloudlicenses-0/node.crt}
                    - {key: cloudlicenses-0.key, path: cloudlicenses-0/node.key}
                    - {key: ca.crt, path: cloudlicenses-1/ca.crt}
                    - {key: gossip.key, path: cloudlicenses-1/gossip.key}
                    - {key: cloudlicenses-1.crt, path: cloudlicenses-1/node.crt}
                    - {key: cloudlicenses-1.key, path: cloudlicenses-1/node.key}
                    - {key: ca.crt, path: cloudlicenses-2/ca.crt}
                    - {key: gossip.key, path: cloudlicenses-2/gossip.key}
                    - {key: cloudlicenses-2.crt, path: cloudlicenses-2/node.crt}
                    - {key: cloudlicenses-2.key, path: cloudlicenses-2/node.key}
              - secret:
                  name: cloudlicenses-keys
                  optional: true
                  items:
                    - {key: ca.crl, path: cloudlicenses-0/ca.crl}
                    - {key: ca.crl, path: cloudlicenses-1/ca.crl}
                    - {key: ca.crl, path: cloudlicenses-2/ca.crl}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi }
