apiVersion: v1
kind: Namespace
metadata: {name: team, labels: {team: a}}
spec: {finalizers: [example.com/cleanup]}
---
apiVersion: v1
kind: Node
metadata: {name: worker, labels: {node-role.kubernetes.io/worker: ""}}
spec:
  podCIDR: 10.244.9.0/24
  providerID: rack-1
  taints: [{key: repair, value: soon, effect: NoSchedule}]
status:
  capacity: {cpu: "2", pods: "110"}
  addresses: [{type: InternalIP, address: 192.0.2.2}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  finalizers: [example.com/keep]
  ownerReferences: [{apiVersion: v1, kind: Node, name: worker, uid: abc, controller: true}]
immutable: true
data: {greeting: hello}
binaryData: {blob: AAEC}
---
apiVersion: v1
kind: Secret
metadata: {name: registry}
type: kubernetes.io/dockerconfigjson
stringData: {.dockerconfigjson: "{}"}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
secrets: [{name: keys, namespace: elsewhere}]
---
apiVersion: v1
kind: Event
metadata: {name: "system:worker.1"}
involvedObject: {kind: Node, name: worker}
reason: Started
count: 2
firstTimestamp: "2001-02-03T04:05:06Z"
---
apiVersion: events.k8s.io/v1
kind: Event
metadata: {name: web.1}
regarding: {kind: Pod, namespace: default, name: web}
eventTime: "2001-02-03T04:05:06.000007Z"
series: {count: 2, lastObservedTime: "2001-02-03T04:05:06.000007Z"}
type: Normal
action: Start
reason: Started
note: The pod started
reportingController: example.com/agent
reportingInstance: worker
---
apiVersion: v1
kind: LimitRange
metadata: {name: limits}
spec:
  limits:
  - {type: Container, min: {cpu: 100m}, max: {cpu: "2"}, maxLimitRequestRatio: {cpu: "4"}}
  - {type: PersistentVolumeClaim, max: {storage: 1Gi}}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: quota}
spec:
  hard: {pods: "10", limits.cpu: "4"}
  scopes: [NotTerminating]
  scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [high]}]}
status: {hard: {pods: "10", limits.cpu: "4"}, used: {pods: "1"}}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: leader}
spec: {holderIdentity: one, leaseDurationSeconds: 15, leaseTransitions: 1}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: high}
value: 1000
preemptionPolicy: Never
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: sandbox}
handler: runsc
overhead: {podFixed: {memory: 10Mi}}
scheduling: {nodeSelector: {sandbox: present}, tolerations: [{key: sandbox, operator: Exists}]}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: {name: batch}
spec:
  type: Limited
  limited: {lendablePercent: 10, limitResponse: {type: Queue, queuing: {queues: 16, handSize: 4}}}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: {name: batch}
spec:
  priorityLevelConfiguration: {name: batch}
  matchingPrecedence: 500
  distinguisherMethod: {type: ByUser}
  rules:
  - subjects: [{kind: ServiceAccount, serviceAccount: {namespace: batch, name: "*"}}]
    resourceRules: [{verbs: [list], apiGroups: ["*"], resources: [pods], namespaces: [batch]}]
    nonResourceRules: [{verbs: [get], nonResourceURLs: [/metrics]}]
