# A three-node cluster. Create the secret `marquee` and set the image and the public URL first; see docs/install.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: marquee
data:
  # marquee-start writes [node], [http], [network] and [storage]; any other table goes here.
  # Refer to a key of the secret as { env = "KEY" }.
  cluster.toml: |
    [logging]
    format = "json"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: marquee
spec:
  serviceName: marquee-pods
  replicas: 3
  # A node is ready only with a quorum, so the pods must not wait for each other to start.
  podManagementPolicy: Parallel
  # During an upgrade, gives a restarted node time to catch up before the next one stops.
  minReadySeconds: 30
  selector:
    matchLabels: { app: marquee }
  template:
    metadata:
      labels: { app: marquee }
    spec:
      terminationGracePeriodSeconds: 80
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # Otherwise every start makes the key files readable by the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: marquee }
      containers:
        - name: marquee
          image: registry.example.com/marquee:0.1.3
          command: [marquee-start]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            # The name of the pod's own Service. Other pods cannot resolve the pod's name.
            - { name: MARQUEE_NAME, value: $(POD_NAME)-node }
            # List every replica. The first creates a cluster only if all others confirm that they have no data.
            - { name: MARQUEE_MEMBERS, value: marquee-0-node marquee-1-node marquee-2-node }
            - { name: MARQUEE_PUBLIC_URL, value: "https://tickets.example.com" }
            # The networks of your ingress. Without them, all customers share one rate limit.
            - { name: MARQUEE_TRUSTED_PROXIES, value: "" }
          envFrom:
            - secretRef: { name: marquee }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: monitor, containerPort: 9464 }
            - { name: cluster, containerPort: 7400, protocol: UDP }
          # Allows 30 minutes for the first join, or for a data format upgrade.
          startupProbe:
            httpGet: { path: /healthz, port: monitor }
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /healthz, port: monitor }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: monitor }
            periodSeconds: 2
          lifecycle:
            # Gives the ingress time to stop sending requests before SIGTERM.
            preStop:
              exec:
                command: [sleep, "5"]
          resources:
            requests: { cpu: "2", memory: 4Gi }
            limits: { memory: 4Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/marquee }
            - { name: config, mountPath: /etc/marquee, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: marquee }
        - name: tmp
          emptyDir: { medium: Memory, sizeLimit: 256Mi }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: marquee
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: marquee }
---
# Point your ingress at this Service.
apiVersion: v1
kind: Service
metadata:
  name: marquee
spec:
  selector: { app: marquee }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: v1
kind: Service
metadata:
  name: marquee-pods
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: marquee }
  ports:
    - { name: monitor, port: 9464 }
---
# A Service for each pod gives its node a host name. The IP addresses may change.
apiVersion: v1
kind: Service
metadata:
  name: marquee-0-node
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: marquee-0 }
  ports:
    - { name: http, port: 8080 }
    - { name: monitor, port: 9464 }
    - { name: cluster, port: 7400, protocol: UDP }
---
apiVersion: v1
kind: Service
metadata:
  name: marquee-1-node
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: marquee-1 }
  ports:
    - { name: http, port: 8080 }
    - { name: monitor, port: 9464 }
    - { name: cluster, port: 7400, protocol: UDP }
---
apiVersion: v1
kind: Service
metadata:
  name: marquee-2-node
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: marquee-2 }
  ports:
    - { name: http, port: 8080 }
    - { name: monitor, port: 9464 }
    - { name: cluster, port: 7400, protocol: UDP }
