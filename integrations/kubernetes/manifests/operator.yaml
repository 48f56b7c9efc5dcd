# Made of charts/cloudlicenses-operator by `make generate`.
---
# Source: cloudlicenses-operator/templates/deployment.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cloudlicenses-operator
  namespace: cloudlicenses-system
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: cloudlicenses-operator
      app.kubernetes.io/instance: "cloudlicenses-operator"

---
# Source: cloudlicenses-operator/templates/rbac.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cloudlicenses-operator
  namespace: cloudlicenses-system
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
---
# Source: cloudlicenses-operator/templates/crd-account.yaml
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: licenseaccounts.cloudlicenses.com
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: cloudlicenses.com
  scope: Cluster
  names: {kind: LicenseAccount, listKind: LicenseAccountList, plural: licenseaccounts, singular: licenseaccount, categories: [cloudlicenses]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Status, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].message'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: A tenant of a license server, and the namespaces that may have keys of it.
          type: object
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [url, secretName, namespaceSelector]
              properties:
                url:
                  description: The tenant's URL, such as https://acme.example.com.
                  type: string
                  maxLength: 300
                  x-kubernetes-validations:
                    - rule: self.matches('^(https://[a-z0-9.-]+|http://[a-z0-9.-]+[.]localhost)(:[0-9]+)?/?$')
                      message: want https://<tenant>.<domain>, with nothing after the port
                    - rule: self == oldSelf
                      message: can't be changed, since the keys belong to this tenant
                secretName:
                  description: >-
                    A Secret in the operator's namespace with the token of a service account of the tenant, or the
                    email and password of an administrator, and ca.crt if the server's certificate is of a private CA.
                  type: string
                  maxLength: 253
                  pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'
                namespaceSelector:
                  description: The namespaces that may have keys; {} selects all. The keys of others are revoked.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels: {type: object, additionalProperties: {type: string}}
                    matchExpressions:
                      type: array
                      items:
                        type: object
                        required: [key, operator]
                        properties:
                          key: {type: string}
                          operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                          values: {type: array, items: {type: string}}
            status:
              type: object
              properties:
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: {type: string}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      reason: {type: string}
                      message: {type: string}
                      lastTransitionTime: {type: string, format: date-time}
                      observedGeneration: {type: integer, format: int64}

---
# Source: cloudlicenses-operator/templates/crd-key.yaml
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: licensekeys.cloudlicenses.com
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: cloudlicenses.com
  scope: Namespaced
  names: {kind: LicenseKey, listKind: LicenseKeyList, plural: licensekeys, singular: licensekey, categories: [cloudlicenses]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Seats, type: integer, jsonPath: .status.usage.seats}
        - {name: Overage, type: integer, jsonPath: .status.usage.overageSeats}
        - {name: Waiting, type: integer, jsonPath: .status.usage.waitingPods}
        - {name: Issued, type: date, jsonPath: .status.issuedAt}
        - {name: Status, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].message'}
        - {name: Key, type: string, jsonPath: .status.keyID, priority: 1}
      schema:
        openAPIV3Schema:
          description: An API key of a tenant, kept in the Secret of the same name.
          type: object
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63
              message: the name has at most 63 characters, since pods carry it as a label
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              default: {}
              x-kubernetes-validations:
                # The server keeps only the four latest earlier secrets.
                - rule: >-
                    !has(self.rotateEvery) || duration(self.rotateEvery) == duration('0s') ||
                    duration(self.overlap) <= duration(self.rotateEvery)
                  message: overlap must not be longer than rotateEvery
              properties:
                account:
                  description: The LicenseAccount.
                  type: string
                  default: default
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: can't be changed; create another LicenseKey
                rotateEvery:
                  description: The age at which the key gets a new secret; 0s for never.
                  type: string
                  default: 720h
                  maxLength: 32
                  pattern: '^([0-9]+[hms])+$'
                  x-kubernetes-validations:
                    - rule: duration(self) == duration('0s') || duration(self) >= duration('1m')
                      message: want 0s, or 1m or more
                overlap:
                  description: How long a replaced secret goes on working.
                  type: string
                  default: 168h
                  maxLength: 32
                  pattern: '^([0-9]+[hms])+$'
                  x-kubernetes-validations:
                    - rule: duration(self) <= duration('720h')
                      message: want 720h or less
                allowedIPRanges:
                  description: The networks from which the key works, as the server sees pods and operator; any if empty.
                  type: array
                  maxItems: 100
                  items: {type: string, format: cidr}
                checkoutsPerMinute:
                  description: Checkouts, granted or not. A pod that waits tries about five times a minute.
                  type: integer
                  default: 1000
                  minimum: 1
                  maximum: 1000000
                changingAddresses:
                  description: The server sees pods at changing addresses, so a new one raises no alert.
                  type: boolean
                requestsPerHour:
                  description: Checkouts and lists, including those of the operator.
                  type: integer
                  default: 100000
                  minimum: 1
                  maximum: 1000000
            status:
              type: object
              properties:
                keyID: {type: string, description: The key's ID at the license server.}
                issuedAt: {type: string, format: date-time, description: When the key got its present secret.}
                nextRotation: {type: string, format: date-time}
                previousValidUntil: {type: string, format: date-time, description: When the last replaced secret stops working.}
                usage:
                  type: object
                  properties:
                    seats: {type: integer, description: "The seats that the key holds, including overage."}
                    overageSeats: {type: integer}
                    waitingPods: {type: integer}
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: {type: string}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      reason: {type: string}
                      message: {type: string}
                      lastTransitionTime: {type: string, format: date-time}
                      observedGeneration: {type: integer, format: int64}

---
# Source: cloudlicenses-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cloudlicenses-operator
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
rules:
  - {apiGroups: [cloudlicenses.com], resources: [licenseaccounts], verbs: [get, list, watch]}
  - {apiGroups: [cloudlicenses.com], resources: [licensekeys], verbs: [get, list, watch, patch]}
  - {apiGroups: [cloudlicenses.com], resources: [licenseaccounts/status, licensekeys/status], verbs: [patch]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create, update, delete]}
  - {apiGroups: [""], resources: [namespaces, pods], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [limitranges], verbs: [list]}
  - {apiGroups: [""], resources: [pods/status], verbs: [patch]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch]}
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [cloudlicenses-operator]
    verbs: [get, patch]
---
# Source: cloudlicenses-operator/templates/rbac.yaml
# Whoever may edit or view a namespace may do so with its keys.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cloudlicenses-operator-edit
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - {apiGroups: [cloudlicenses.com], resources: [licensekeys], verbs: [get, list, watch, create, update, patch, delete, deletecollection]}
---
# Source: cloudlicenses-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cloudlicenses-operator-view
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - {apiGroups: [cloudlicenses.com], resources: [licensekeys], verbs: [get, list, watch]}

---
# Source: cloudlicenses-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cloudlicenses-operator
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cloudlicenses-operator }
subjects:
  - {kind: ServiceAccount, name: cloudlicenses-operator, namespace: cloudlicenses-system }
---
# Source: cloudlicenses-operator/templates/rbac.yaml
# For the election of the replica that reconciles.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cloudlicenses-operator
  namespace: cloudlicenses-system
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
# Source: cloudlicenses-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cloudlicenses-operator
  namespace: cloudlicenses-system
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: cloudlicenses-operator }
subjects:
  - {kind: ServiceAccount, name: cloudlicenses-operator, namespace: cloudlicenses-system }
---
# Source: cloudlicenses-operator/templates/webhook.yaml
apiVersion: v1
kind: Service
metadata:
  name: cloudlicenses-operator
  namespace: cloudlicenses-system
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
spec:
  selector:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
  ports:
    - {name: webhook, port: 9443, targetPort: webhook}
    - {name: metrics, port: 8080, targetPort: metrics}
---
# Source: cloudlicenses-operator/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cloudlicenses-operator
  namespace: cloudlicenses-system
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: cloudlicenses-operator
      app.kubernetes.io/instance: "cloudlicenses-operator"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: cloudlicenses-operator
        app.kubernetes.io/instance: "cloudlicenses-operator"
        app.kubernetes.io/version: "1.2.0"
    spec:
      serviceAccountName: cloudlicenses-operator
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: cloudlicenses-operator
              app.kubernetes.io/instance: "cloudlicenses-operator"
      containers:
        - name: operator
          image: "cloudlicenses-operator:1.2.0"
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/cloudlicenses-operator]
          args:
            - --namespace=cloudlicenses-system
            - --name=cloudlicenses-operator
            - --image=cloudlicenses-operator:1.2.0
            - --seat-user-from=pod
            - '--seat-resources={"limits":{"cpu":"500m","memory":"128Mi"},"requests":{"cpu":"10m","memory":"32Mi"}}'
            - --webhook-host=$(POD_IP)
            - --webhook-port=9443
            - --health=[$(POD_IP)]:8081
            - --metrics=[$(POD_IP)]:8080
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: webhook, containerPort: 9443 }
            - {name: health, containerPort: 8081 }
            - {name: metrics, containerPort: 8080 }
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: health}
            timeoutSeconds: 5
            failureThreshold: 6
          # The API server calls the webhook until the Service has dropped the pod.
          lifecycle:
            preStop: {sleep: {seconds: 5}}
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
---
# Source: cloudlicenses-operator/templates/webhook.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: cloudlicenses-operator
  labels:
    app.kubernetes.io/name: cloudlicenses-operator
    app.kubernetes.io/instance: "cloudlicenses-operator"
    app.kubernetes.io/version: "1.2.0"
webhooks:
  - name: seat.cloudlicenses.com
    admissionReviewVersions: [v1]
    sideEffects: None
    # No pod that asks for a seat starts without one. Other pods never depend on the operator.
    failurePolicy: Fail
    matchConditions:
      - name: asks-for-a-seat
        expression: has(object.metadata.annotations) && object.metadata.annotations.exists(name, name.startsWith('cloudlicenses.com/'))
    rules:
      - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
    # The operator adds caBundle.
    clientConfig:
      service: {name: cloudlicenses-operator, namespace: cloudlicenses-system, port: 9443, path: /pods}
