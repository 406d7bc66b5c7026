# The relays, and the Service and Ingress for their clients. README.md says why each line is there.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: relays
spec:
  replicas: 3
  serviceName: relays
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: relay }
  template:
    metadata:
      labels: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: relay }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: relay }
      containers:
        - name: relay
          image: hypertoken
          args: [relay, --key, /data/relay.key, --claims, /data/claims.db, --room-folder, /data/rooms]
          envFrom:
            - configMapRef: { name: hypertoken-options }
          env:
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: HYPERTOKEN_ADVERTISE, value: "ws://$(POD_IP):3000/overlay" }
          ports:
            - { name: overlay, containerPort: 3000 }
            - { name: admin, containerPort: 9100 }
          startupProbe: { httpGet: { path: /health, port: overlay }, periodSeconds: 2, failureThreshold: 60 }
          livenessProbe:
            httpGet: { path: /health, port: overlay }
            periodSeconds: 10
            timeoutSeconds: 5
            terminationGracePeriodSeconds: 30
          readinessProbe: { httpGet: { path: /ready, port: overlay }, periodSeconds: 2, timeoutSeconds: 2 }
          lifecycle:
            preStop: { exec: { command: [hypertoken, drain, --at-least, "5"] } }
          resources:
            requests: { cpu: 100m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: settings, mountPath: /etc/hypertoken, readOnly: true }
            - { name: secrets, mountPath: /run/secrets/hypertoken, readOnly: true }
      volumes:
        - { name: settings, configMap: { name: hypertoken-settings } }
        - { name: secrets, secret: { secretName: hypertoken, defaultMode: 0440 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
---
apiVersion: v1
kind: Service
metadata:
  name: relays
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: relay }
  ports:
    - { name: overlay, port: 3000 }
    - { name: admin, port: 9100 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: relays
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: relay }
---
apiVersion: v1
kind: Service
metadata:
  name: relay
spec:
  selector: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: relay }
  ports:
    - { name: http, port: 80, targetPort: overlay }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: relay
spec:
  tls:
    - { hosts: [relay.example], secretName: relay-certificate }
  rules:
    - host: relay.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: relay, port: { name: http } } }
