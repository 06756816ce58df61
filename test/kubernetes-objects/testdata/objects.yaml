# One object of each kind that the comparison with kubectl creates. kube-apiserver adds others by itself.
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {"1": one, tier: ""}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default}, automountServiceAccountToken: false}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: settings, finalizers: [example.com/keep]}
  data: {empty: "", text: "one\n  two\n", escape: "\e[2J", unicode: "größe 😀", __proto__: "yes"}
  binaryData: {blob: /wAB, none: ""}
- {apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: correct-horse}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: web
    ownerReferences: [{apiVersion: v1, kind: Node, name: one, uid: "1", controller: false}]
  spec:
    terminationGracePeriodSeconds: 0
    tolerations: [{operator: Exists, effect: NoExecute, tolerationSeconds: 9223372036854775807}]
    securityContext: {runAsUser: 0, supplementalGroups: [0, 5]}
    initContainers: [{name: init, image: init, command: [sh, ""]}]
    containers:
    - name: app
      image: app:1
      ports: [{name: http, containerPort: 80}]
      env: [{name: A}, {name: B, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}]
      envFrom: [{secretRef: {name: db}}]
      resources: {limits: {cpu: 0.5, memory: 1Gi}}
      livenessProbe: {httpGet: {port: http}}
      readinessProbe: {grpc: {port: 90}}
      lifecycle: {preStop: {sleep: {seconds: 0}}}
    volumes: [{name: a, emptyDir: {}}, {name: b, configMap: {name: settings}}]
- apiVersion: v1
  kind: PodTemplate
  metadata: {name: web}
  template: &template
    metadata: {labels: &labels {app: web}}
    spec: {containers: [{name: app, image: app}]}
- {apiVersion: v1, kind: ReplicationController, metadata: {name: web}, spec: {replicas: 0, template: *template}}
- {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: *labels, ports: [{port: 80, targetPort: http}]}}
- {apiVersion: v1, kind: Endpoints, metadata: {name: web}, subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{port: 80}]}]}
- {apiVersion: v1, kind: Node, metadata: {name: one}, spec: {taints: [{key: a, effect: NoSchedule}]}, status: {capacity: {cpu: 2}}}
- {apiVersion: v1, kind: LimitRange, metadata: {name: limits, namespace: shop}, spec: {limits: [{type: Container, max: {cpu: 2}}]}}
- {apiVersion: v1, kind: ResourceQuota, metadata: {name: quota, namespace: shop}, spec: {hard: {pods: 0}}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: data}
  spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /data}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: data}
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
- {apiVersion: v1, kind: Event, metadata: {name: web.1}, involvedObject: {kind: Pod, name: web, namespace: default}, reason: Pulled}
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: &workload {selector: {matchLabels: *labels}, template: *template}}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: web}, spec: *workload}
- {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: web}, spec: *workload}
- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: web}, spec: *workload}
- {apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: web-1}, revision: 9007199254740993, data: {spec: {a: [1, null]}}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: once, labels: *labels}
  spec: &job {template: {spec: {restartPolicy: Never, containers: [{name: app, image: app}]}}}
- {apiVersion: batch/v1, kind: CronJob, metadata: {name: daily}, spec: {schedule: 0 0 * * *, jobTemplate: {spec: *job}}}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: {name: web}
  spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {maxUnavailable: 0, selector: {}}}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: web}, spec: {renewTime: "2026-01-02T03:04:05.000678Z"}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: web}, addressType: IPv4, endpoints: [{addresses: [192.0.2.1]}]}
- {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: web}, spec: {podSelector: {}, ingress: [{}]}}
- {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: web}, spec: {controller: example.com/web}}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: web}
  spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: none}}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata: {name: reader}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}
  subjects: [{kind: User, name: alice}]
- {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: none}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: none}}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: low}, value: -5}
- {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: sandbox}, handler: sandbox}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, provisioner: example.com/disk}
- {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: disk.example.com}, spec: {}}
- {apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: one}, spec: {drivers: []}}
- {apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: {name: fast}, storageClassName: fast, capacity: 1Ti}
- apiVersion: storage.k8s.io/v1
  kind: VolumeAttachment
  metadata: {name: data}
  spec: {attacher: disk.example.com, nodeName: one, source: {persistentVolumeName: data}}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  metadata: {name: unused}
  webhooks: &webhooks
  - {name: a.example.com, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {url: "https://127.0.0.1"}}
- {apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: unused}, webhooks: *webhooks}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: {name: unbound}
  spec:
    matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}
    validations: [{expression: "true"}]
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: widgets.example.com}
  spec:
    group: example.com
    scope: Namespaced
    names: {kind: Widget, plural: widgets}
    versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns: [{name: Mode, type: string, jsonPath: .spec.mode}]
      selectableFields: [{jsonPath: .spec.mode}]
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                ratio: {type: number, minimum: 0, maximum: 1.5}
                mode: {type: string, enum: [a, b], default: a}
                tags: {type: array, items: {type: string}}
                sizes: {type: object, additionalProperties: {type: integer}}
                other: {type: object, additionalProperties: true}
