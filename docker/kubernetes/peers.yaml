# The peers. README.md says why each line is there.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: peers
spec:
  replicas: 7
  serviceName: peers
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: peer }
  template:
    metadata:
      labels: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: peer }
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
            matchLabels: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: peer }
      containers:
        - name: peer
          image: hypertoken
          args: [peer, --key, /data/peer.key, --claims, /data/claims.db]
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
            preStop: { exec: { command: [hypertoken, drain] } }
          resources:
            requests: { cpu: 100m, memory: 512Mi }
            limits: { memory: 512Mi }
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
  name: peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: peer }
  ports:
    - { name: overlay, port: 3000 }
    - { name: admin, port: 9100 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: peers
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: hypertoken, app.kubernetes.io/component: peer }
