# A second kind of silo for statefulset.yaml, whose Service selects these pods too. They have no volumes, and may scale to zero.
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
spec:
  replicas: 2
  selector: { matchLabels: { app: silo, role: worker } }
  template:
    metadata: { labels: { app: silo, role: worker } }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      containers:
      - name: silo
        image: gossip-silo:1
        env:
        - name: POD_IP
          valueFrom: { fieldRef: { fieldPath: status.podIP } }
        - name: Gossip__EncryptionKeys__0
          valueFrom: { secretKeyRef: { name: gossip, key: key } }
        - { name: Gossip__BindAddress, value: "$(POD_IP):11511" }
        - { name: Gossip__Seeds__0, value: "silo" }              # one Service for all kinds
        - { name: Gossip__SeedsListAllNodes, value: "true" }
        - { name: Gossip__Tags, value: "worker" }                # for grains with [RequireTag("worker")]
        - { name: Gossip__Table__Votes, value: "false" }         # the table and the store stay on the StatefulSet's volumes
        - { name: Gossip__AllowLeaveRequests, value: "true" }
        lifecycle:
          preStop:
            exec:
              command: ["sh", "-c", "gossip silos drain $POD_IP:11111 --seed $POD_IP:11511 --time-limit 20s"]
        livenessProbe: { httpGet: { path: /live, port: 8080 }, initialDelaySeconds: 240, periodSeconds: 10, timeoutSeconds: 5 }
        readinessProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
        resources:
          requests: { cpu: 100m, memory: 256Mi }
          limits: { memory: 512Mi }
        securityContext:
          runAsNonRoot: true
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          capabilities: { drop: [ALL] }
