# Four replicas, each with its own volume. Push the image to your registry and change `image` below.
# Each pod waits until you have copied its replica directory into its volume:
#
#   outvote testnet -o net --hosts outvote-0.outvote,outvote-1.outvote,outvote-2.outvote,outvote-3.outvote
#   kubectl apply -f kubernetes.yaml
#   for i in 0 1 2 3; do     # once all pods show Init:0/1
#     tar -C net -c replica-$i | kubectl exec -i outvote-$i -c wait-for-keys -- \
#       sh -c "tar -x -C /data && mv /data/replica-$i /data/replica"
#   done
#   kubectl exec outvote-0 -- outvote chat owner-link   # prints the link with which you join the chat
#   kubectl port-forward outvote-0 4000
#
# Then delete `net`. A replica directory records how its key has voted, so a replica that starts
# from an old copy could vote twice. That is also why the keys do not come from a Secret.
apiVersion: v1
kind: Service
metadata:
  name: outvote
spec:
  clusterIP: None
  # The replicas must find each other while they start.
  publishNotReadyAddresses: true
  selector: {app: outvote}
  ports:
    - {name: replica, port: 4100}
    - {name: http, port: 4000}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: outvote
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: outvote}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: outvote
spec:
  serviceName: outvote
  # Scaling does not change the committee. Use `outvote committee` for that.
  replicas: 4
  podManagementPolicy: Parallel
  # Gives an upgraded replica time to catch up before the next one stops.
  minReadySeconds: 30
  updateStrategy:
    type: RollingUpdate
    # Pods whose probe is /readyz all become unready in the middle of an upgrade, which must not stop
    # it. Kubernetes without the feature MaxUnavailableStatefulSet ignores this, and replaces one
    # pod at a time.
    rollingUpdate: {maxUnavailable: 100%}
  selector:
    matchLabels: {app: outvote}
  template:
    metadata:
      labels: {app: outvote}
    spec:
      automountServiceAccountToken: false
      # Service links would add environment variables that start with OUTVOTE_.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # The default makes the keys readable by the group at every start, which the replica refuses.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # A clean stop executes the pending blocks.
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: outvote}
      initContainers:
        - name: wait-for-keys
          image: docker.io/library/busybox:1.37
          command: [sh, -c, "until [ -d /data/replica ]; do sleep 1; done; sync"]
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
      containers:
        - name: outvote
          image: localhost/outvote:0.3.0
          env:
            - {name: OUTVOTE_NETWORK__HTTP, value: "0.0.0.0:4000"}
          ports:
            - {name: replica, containerPort: 4100}
            - {name: http, containerPort: 4000}
          startupProbe:
            httpGet: {path: /livez, port: http}
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
          # Not /readyz: an upgraded replica fails that until a quorum is upgraded, so the rollout would
          # stop after the first pod. Use /readyz for alerts and in your load balancer.
          readinessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
          resources:
            requests: {cpu: 250m, memory: 256Mi}
          securityContext: *restricted
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
