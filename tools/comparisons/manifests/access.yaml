apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: "app:reader"}
rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: monitor}
rules: [{nonResourceURLs: [/metrics], verbs: [get]}]
aggregationRule: {clusterRoleSelectors: [{matchLabels: {app: web}}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: readers}
roleRef: {kind: Role, name: "app:reader"}
subjects: [{kind: User, name: ada}, {kind: ServiceAccount, name: web}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: monitors}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: monitor}
subjects: [{kind: ServiceAccount, namespace: team, name: web}]
---
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: compare}
spec:
  signerName: example.com/signer
  expirationSeconds: 864000
  usages: [client auth]
  request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlITE1IUUNBUUF3RWpFUU1BNEdBMVVFQXd3SFkyOXRjR0Z5WlRCWk1CTUdCeXFHU000OUFnRUdDQ3FHU000OQpBd0VIQTBJQUJPUG43eElBMnRqRVI4Vkh2MWVoMjNPU2RsRWZFbFJyVXpBejVRc0wxYWhGWnVsZVRVNUp5QlYrClU3aVhhSTZ4cTZzTU5mL2dTVllYMklPR0hqdVJJRGlnQURBS0JnZ3Foa2pPUFFRREFnTkhBREJFQWlCSXV1ZncKa25sb1ZqdkE2dGhTTkZ6M1l3ejNpVDN3V01tYnV1UFJIbVI0RkFJZ2U1a00zaVdCdEFGeFpjMmdET0dRd0Z1TAo4V0tYbWE2VG11bXVpTERsUXpnPQotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K
status: {conditions: [{type: Failed, status: "True"}]}
