apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: injector}
webhooks:
- name: inject.example.com
  admissionReviewVersions: [v1, v1beta1]
  sideEffects: None
  reinvocationPolicy: IfNeeded
  timeoutSeconds: 5
  clientConfig:
    service: {namespace: tools, name: injector, path: /inject, port: 8443}
  objectSelector: {matchLabels: {inject: "yes"}}
  rules:
  - {apiGroups: [toys.example.com], apiVersions: [v1], operations: [CREATE], resources: [kites]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: checker}
webhooks:
- name: check.example.com
  admissionReviewVersions: [v1]
  sideEffects: NoneOnDryRun
  failurePolicy: Ignore
  matchPolicy: Exact
  clientConfig: {url: "https://127.0.0.1:9/check"}
  matchConditions: [{name: real, expression: "!request.dryRun"}]
  rules:
  - apiGroups: [toys.example.com]
    apiVersions: ["*"]
    operations: [UPDATE, DELETE]
    resources: ["*", kites/status]
    scope: Namespaced
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: replicas}
spec:
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    resourceRules:
    - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}
  variables: [{name: most, expression: int(params.data.most)}]
  validations:
  - expression: object.spec.replicas <= variables.most
    message: too many
    messageExpression: "'over ' + string(variables.most)"
    reason: Forbidden
  auditAnnotations: [{key: count, valueExpression: string(object.spec.replicas)}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: limits}
spec:
  policyName: limits
  validationActions: [Deny, Audit]
  paramRef: {name: limits, namespace: tools, parameterNotFoundAction: Allow}
  matchResources:
    namespaceSelector: {matchLabels: {stage: test}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: pause}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
    - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration: {expression: "Object{spec: Object.spec{paused: true}}"}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: labels}
spec: {policyName: labels}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.toys.example.com}
spec:
  group: toys.example.com
  version: v1
  groupPriorityMinimum: 100
  versionPriority: 10
  insecureSkipTLSVerify: true
  service: {namespace: tools, name: toys}
