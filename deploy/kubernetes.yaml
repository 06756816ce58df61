# A three-member cluster on Kubernetes. Each member has its own volume and, where possible, its own node. Build the image
# from the Dockerfile, push it to a registry that your nodes can reach, set `image` below, and run:
#
#   kubectl apply -f deploy/kubernetes.yaml
#   kubectl exec kvorum-0 -- kvorumctl endpoint status --cluster -w table
#
# A deleted pod stays Terminating while the quorum needs it, for at most 15 minutes. If a rollout waits for a member that
# only the new manifest repairs, delete that member's pod. To end a pod's wait: kubectl exec POD -- sh -c 'kill 1'
#
# In-cluster clients connect to kvorum:2379. Tested by `pnpm test vm kubernetes`.

# The client Service. It routes only to ready members.
apiVersion: v1
kind: Service
metadata:
  name: kvorum
  labels: &labels
    app.kubernetes.io/name: kvorum
spec:
  selector: *labels
  ports:
    - name: client
      port: 2379
---
# A headless Service that gives each member a DNS name, such as kvorum-0.kvorum-members. It publishes members before they
# are ready, because they must reach each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: kvorum-members
  labels: &labels
    app.kubernetes.io/name: kvorum
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - name: client
      port: 2379
    - name: peer
      port: 2380
      # A service mesh relays this port without parsing HTTP.
      appProtocol: tcp
    - name: metrics
      port: 2381
---
# Allows only one member to be evicted at a time, to preserve quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvorum
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: kvorum
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvorum
  labels: &labels
    app.kubernetes.io/name: kvorum
spec:
  serviceName: kvorum-members
  replicas: 3
  # Start all members in parallel, because no member becomes ready without a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      # The longest time for which the preStop hook keeps a deleted member running.
      terminationGracePeriodSeconds: 900
      securityContext:
        runAsNonRoot: true
        runAsUser: 2379
        runAsGroup: 2379
        fsGroup: 2379
        # The default policy makes all files group-accessible on every mount, which causes a permission warning.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: *labels
      containers:
        - name: kvorum
          image: kvorum
          args:
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/kvorum/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(POD_NAME).kvorum-members:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(POD_NAME).kvorum-members:2380
            - --initial-cluster=kvorum-0=http://kvorum-0.kvorum-members:2380,kvorum-1=http://kvorum-1.kvorum-members:2380,kvorum-2=http://kvorum-2.kvorum-members:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --auto-compaction-retention=1h
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2381
          # A rollout deletes a pod even if another is down, so the member keeps running until the quorum can spare it.
          # Each attempt resolves the names again, so the wait also ends once the Service has been deleted.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - >-
                    until kvorumctl member ok-to-stop "$POD_NAME" --quorum-only --wait --timeout=30
                    --endpoints="$POD_NAME.kvorum-members:2379"; do [ $? = 7 ] || exit 1; done
          # Liveness checks that the process responds. Readiness checks that it can serve requests, which requires quorum.
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests:
              cpu: 500m
              memory: 512Mi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/kvorum
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
