# Silos without volumes. The reminders end with the last pod. README.md creates the image and the Secret.
apiVersion: v1
kind: Service
metadata: { name: silo }
spec:
  clusterIP: None
  publishNotReadyAddresses: true                                 # the name must list all pods, ready or not
  selector: { app: silo }                                        # silos of every role
  ports:
  - { name: gossip, port: 11511, protocol: TCP }
  - { name: gossip-udp, port: 11511, protocol: UDP }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: silo }
spec:
  replicas: 3
  selector: { matchLabels: { app: silo, role: main } }
  template:
    metadata: { labels: { app: silo, role: main } }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60                          # the hook's 20 s, the host's 30 s, and a margin
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule                         # a lost machine must not take most voters with it
        nodeTaintsPolicy: Honor                                  # count only machines that can take a pod
        matchLabelKeys: [pod-template-hash]                      # spread each revision by itself
        labelSelector: { matchLabels: { app: silo, role: main } }
      containers:
      - name: silo
        image: gossip-silo:1
        env:
        - name: POD_IP
          valueFrom: { fieldRef: { fieldPath: status.podIP } }
        - name: Gossip__Table__Zone
          valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
        - name: Gossip__EncryptionKeys__0
          valueFrom: { secretKeyRef: { name: gossip, key: key } }
        - { name: Gossip__BindAddress, value: "$(POD_IP):11511" }
        - { name: Gossip__Seeds__0, value: "silo" }
        - { name: Gossip__SeedsListAllNodes, value: "true" }     # the Service name resolves to all pods
        - { name: Gossip__Table__AcceptLoss, value: "true" }     # reminders and carts are lost when all pods stop
        - { name: Gossip__AllowLeaveRequests, value: "true" }    # lets the hook drain this silo
        lifecycle:
          preStop:
            exec:
              command: ["sh", "-c", "gossip silos drain $POD_IP:11111 --seed $POD_IP:11511 --time-limit 20s"]
        # A silo waits up to three minutes for its table before the web server listens. A startup probe would add up its failures over restarts.
        livenessProbe: { httpGet: { path: /live, port: 8080 }, initialDelaySeconds: 240, periodSeconds: 10, timeoutSeconds: 5 }
        readinessProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
        resources:
          requests: { cpu: 100m, memory: 256Mi }
          limits: { memory: 512Mi }                              # for the silo, and for the tool in the hook or in `kubectl exec`
        securityContext:
          runAsNonRoot: true
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          capabilities: { drop: [ALL] }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: silo }
spec:
  maxUnavailable: 1                                              # one eviction at a time keeps the table's majority
  selector: { matchLabels: { app: silo, role: main } }
