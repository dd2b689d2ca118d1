apiVersion: v1
kind: Pod
metadata: {name: containers, labels: {app: web}}
spec:
  restartPolicy: OnFailure
  activeDeadlineSeconds: 600
  terminationGracePeriodSeconds: 20
  imagePullSecrets: [{name: registry}]
  initContainers:
  - {name: sidecar, image: proxy, restartPolicy: Always, startupProbe: {grpc: {port: 90}}}
  containers:
  - name: main
    image: web:1
    imagePullPolicy: Never
    ports:
    - {name: dns, containerPort: 53, hostPort: 53}
    - {containerPort: 53, protocol: UDP}
    env:
    - {name: PLAIN, value: text}
    - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
    - {name: CPU, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: 1m}}}
    - {name: KEY, valueFrom: {secretKeyRef: {name: keys, key: first}}}
    envFrom: [{prefix: APP_, configMapRef: {name: settings}}]
    resources:
      requests: {cpu: "0.0001"}
      limits: {cpu: "1", memory: 1Gi, example.com/gpu: "1", hugepages-2Mi: 4Mi}
    resizePolicy: [{resourceName: cpu, restartPolicy: NotRequired}]
    livenessProbe:
      httpGet: {port: dns, scheme: HTTPS, httpHeaders: [{name: X-Probe, value: live}]}
      successThreshold: 1
      terminationGracePeriodSeconds: 5
    readinessProbe: {tcpSocket: {port: 53}, periodSeconds: 2}
    lifecycle: {postStart: {exec: {command: [touch]}}, preStop: {sleep: {seconds: 3}}}
status:
  phase: Running
  podIP: 10.244.1.2
  conditions: [{type: Ready, status: "True"}]
  containerStatuses: [{name: main, ready: true, restartCount: 2, state: {running: {}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: volumes}
spec:
  automountServiceAccountToken: false
  containers:
  - name: main
    image: web
    volumeMounts:
    - {name: scratch, mountPath: /tmp, subPath: part, readOnly: true, recursiveReadOnly: Enabled}
    - {name: host, mountPath: /host, mountPropagation: HostToContainer}
    volumeDevices: [{name: claim, devicePath: /dev/data}]
  volumes:
  - {name: scratch, emptyDir: {sizeLimit: 1Gi}}
  - {name: host, hostPath: {path: /srv, type: Directory}}
  - {name: claim, persistentVolumeClaim: {claimName: data}}
  - {name: keys, secret: {secretName: keys, items: [{key: a, path: b, mode: 256}]}}
  - {name: shared, nfs: {server: files, path: /export}}
  - {name: model, image: {reference: "model:1"}}
  - name: all
    projected:
      defaultMode: 288
      sources:
      - configMap: {name: settings, items: [{key: a, path: a}]}
      - downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}
      - serviceAccountToken: {path: token, expirationSeconds: 600}
  - name: cache
    ephemeral:
      volumeClaimTemplate:
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: placement, labels: {app: web, track: stable}}
spec:
  automountServiceAccountToken: false
  containers: [{name: main, image: web, resources: {requests: {cpu: 100m}}}]
  resources: {limits: {cpu: "2", memory: 1Gi}}
  nodeSelector: {disk: ssd}
  schedulingGates: [{name: example.com/queue}]
  tolerations: [{key: repair, operator: Equal, value: soon, effect: NoExecute, tolerationSeconds: 9}]
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
        - matchExpressions: [{key: zone, operator: In, values: [a]}]
          matchFields: [{key: metadata.name, operator: NotIn, values: [node-9]}]
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: zone
          namespaces: [default]
          labelSelector: {matchLabels: {app: web}}
          mismatchLabelKeys: [track]
  topologySpreadConstraints:
  - {maxSkew: 1, minDomains: 2, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}
---
apiVersion: v1
kind: Pod
metadata: {name: identity}
spec:
  nodeName: node-9
  hostname: one
  subdomain: web
  os: {name: linux}
  dnsPolicy: None
  dnsConfig: {nameservers: [192.0.2.53], searches: [example.com.], options: [{name: ndots}]}
  hostAliases: [{ip: 192.0.2.1, hostnames: [db]}]
  readinessGates: [{conditionType: example.com/ready}]
  securityContext:
    runAsUser: 1000
    supplementalGroups: [5]
    fsGroupChangePolicy: Always
    sysctls: [{name: kernel.shm_rmid_forced, value: "1"}]
    seccompProfile: {type: Localhost, localhostProfile: web.json}
  containers:
  - name: main
    image: web
    securityContext: {runAsGroup: 1, privileged: false, allowPrivilegeEscalation: false}
---
apiVersion: v1
kind: PodTemplate
metadata: {name: host}
template:
  metadata: {labels: {app: web}}
  spec:
    hostNetwork: true
    serviceAccount: web
    containers: [{name: main, image: web, ports: [{containerPort: 80}]}]
