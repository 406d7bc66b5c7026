# The shop as an Akka cluster on Kubernetes. README.md says how to deploy it, and why each line is there.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  replicas: 3
  serviceName: nodes
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: shop, app.kubernetes.io/component: node }
  template:
    metadata:
      labels: { app.kubernetes.io/name: shop, app.kubernetes.io/component: node }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: shop, app.kubernetes.io/component: node }
      containers:
        - name: node
          image: shop
          args:
            - service
            - --urls=http://*:8080
            - --cluster-listen=$(POD_IP)
            - --cluster-host=$(POD_NAME).nodes
            - --seeds=shop-0.nodes:4053 shop-1.nodes:4053 shop-2.nodes:4053
            - --admin=127.0.0.1:9100
            - --HyperToken:Address=ws://$(POD_NAME).nodes:8080
            - --HyperToken:Relay:Address=wss://shop.example/relay
            - --HyperToken:Log:Path=/data/log.db
            - --HyperToken:Relay:Room:Folder=/data/rooms
            - --HyperToken:Relay:Room:FolderSize=128MiB
            - --shutdownTimeoutSeconds=280
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: HYPERTOKEN_ADMIN_TOKEN_FILE, value: /run/secrets/admin-token }
          ports:
            - { name: http, containerPort: 8080 }
          startupProbe: { httpGet: { path: /health, port: http }, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 60 }
          livenessProbe:
            httpGet: { path: /health, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            terminationGracePeriodSeconds: 30
          readinessProbe: { httpGet: { path: /ready, port: http }, periodSeconds: 2, timeoutSeconds: 2 }
          lifecycle:
            preStop: { exec: { command: [hypertoken, drain, --at-least, "3"] } }
          resources:
            requests: { cpu: 100m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secrets, mountPath: /run/secrets, readOnly: true }
      volumes:
        - { name: secrets, secret: { secretName: shop, defaultMode: 0440 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 2Gi } }
---
apiVersion: v1
kind: Service
metadata:
  name: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: shop, app.kubernetes.io/component: node }
  ports:
    - { name: http, port: 8080 }
    - { name: cluster, port: 4053 }
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: { app.kubernetes.io/name: shop, app.kubernetes.io/component: node }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: shop, app.kubernetes.io/component: node }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: warehouse
spec:
  # Two warehouses would pack each order twice.
  strategy: { type: Recreate }
  selector:
    matchLabels: { app.kubernetes.io/name: shop, app.kubernetes.io/component: warehouse }
  template:
    metadata:
      labels: { app.kubernetes.io/name: shop, app.kubernetes.io/component: warehouse }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: warehouse
          image: shop
          args: [warehouse, "--nodes=dns://nodes:8080"]
          resources:
            requests: { cpu: 100m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: secrets, mountPath: /run/secrets, readOnly: true }
      volumes:
        - { name: secrets, secret: { secretName: shop, defaultMode: 0440 } }
