// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

/// Fields of API messages, packed; see `SchemaParser`.
let schemaData: StaticString = #"""
#api.admissionregistration.v1
=ApplyConfiguration
expression 1 s
=AuditAnnotation
key 1 s r a
valueExpression 2 s r a
=ExpressionWarning
fieldRef 2 s r a
warning 3 s r a
=JSONPatch
expression 1 s
=MatchCondition
name 1 s r a
expression 2 s r a
=MatchResources
namespaceSelector 1 apimachinery.pkg.apis.meta.v1.LabelSelector p A
objectSelector 2 apimachinery.pkg.apis.meta.v1.LabelSelector p A
resourceRules 3 *.NamedRuleWithOperations Latomic A
excludeResourceRules 4 *.NamedRuleWithOperations Latomic A
matchPolicy 7 s p
!MutatingAdmissionPolicy
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .MutatingAdmissionPolicySpec
!MutatingAdmissionPolicyBinding
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .MutatingAdmissionPolicyBindingSpec
!MutatingAdmissionPolicyBindingList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.MutatingAdmissionPolicyBinding r a
=MutatingAdmissionPolicyBindingSpec
policyName 1 s
paramRef 2 .ParamRef p A
matchResources 3 .MatchResources p A
!MutatingAdmissionPolicyList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.MutatingAdmissionPolicy r a
=MutatingAdmissionPolicySpec
paramKind 1 .ParamKind p A
matchConstraints 2 .MatchResources p A
variables 3 *.Variable Latomic A
mutations 4 *.Mutation Latomic
failurePolicy 5 s p
matchConditions 6 *.MatchCondition Lmap Kname Pmerge Mname
reinvocationPolicy 7 s
=MutatingWebhook
name 1 s r a
clientConfig 2 .WebhookClientConfig r a
rules 3 *.RuleWithOperations Latomic
failurePolicy 4 s p
matchPolicy 9 s p
namespaceSelector 5 apimachinery.pkg.apis.meta.v1.LabelSelector p A
objectSelector 11 apimachinery.pkg.apis.meta.v1.LabelSelector p A
sideEffects 6 s r p a
timeoutSeconds 7 i p
admissionReviewVersions 8 *s r Latomic a
reinvocationPolicy 10 s p
matchConditions 12 *.MatchCondition Lmap Kname Pmerge Mname
!MutatingWebhookConfiguration
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
webhooks 2 *.MutatingWebhook Lmap Kname Pmerge Mname
!MutatingWebhookConfigurationList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.MutatingWebhookConfiguration r a
=Mutation
patchType 2 s r a
applyConfiguration 3 .ApplyConfiguration p
jsonPatch 4 .JSONPatch p
=NamedRuleWithOperations
resourceNames 1 *s Latomic
ruleWithOperations 2 .RuleWithOperations n
=ParamKind
apiVersion 1 s
kind 2 s
=ParamRef
name 1 s
namespace 2 s
selector 3 apimachinery.pkg.apis.meta.v1.LabelSelector p A
parameterNotFoundAction 4 s p
=Rule
apiGroups 1 *s
apiVersions 2 *s
resources 3 *s
scope 4 s p
=RuleWithOperations
operations 1 *s Latomic
rule 2 .Rule n
=ServiceReference
namespace 1 s r a
name 2 s r a
path 3 s p
port 4 i p
=TypeChecking
expressionWarnings 1 *.ExpressionWarning Latomic
!ValidatingAdmissionPolicy
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ValidatingAdmissionPolicySpec
status 3 .ValidatingAdmissionPolicyStatus
!ValidatingAdmissionPolicyBinding
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ValidatingAdmissionPolicyBindingSpec r
!ValidatingAdmissionPolicyBindingList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ValidatingAdmissionPolicyBinding r a
=ValidatingAdmissionPolicyBindingSpec
policyName 1 s r
paramRef 2 .ParamRef p A
matchResources 3 .MatchResources p A
validationActions 4 *s r Lset
!ValidatingAdmissionPolicyList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ValidatingAdmissionPolicy r a
=ValidatingAdmissionPolicySpec
paramKind 1 .ParamKind p A
matchConstraints 2 .MatchResources p A
validations 3 *.Validation Latomic
failurePolicy 4 s p
auditAnnotations 5 *.AuditAnnotation Latomic
matchConditions 6 *.MatchCondition Lmap Kname Pmerge Mname
variables 7 *.Variable Lmap Kname Pmerge Mname A
=ValidatingAdmissionPolicyStatus
observedGeneration 1 l
typeChecking 2 .TypeChecking p
conditions 3 *apimachinery.pkg.apis.meta.v1.Condition Lmap Ktype
=ValidatingWebhook
name 1 s r a
clientConfig 2 .WebhookClientConfig r a
rules 3 *.RuleWithOperations Latomic
failurePolicy 4 s p
matchPolicy 9 s p
namespaceSelector 5 apimachinery.pkg.apis.meta.v1.LabelSelector p A
objectSelector 10 apimachinery.pkg.apis.meta.v1.LabelSelector p A
sideEffects 6 s r p a
timeoutSeconds 7 i p
admissionReviewVersions 8 *s r Latomic a
matchConditions 11 *.MatchCondition Lmap Kname Pmerge Mname
!ValidatingWebhookConfiguration
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
webhooks 2 *.ValidatingWebhook Lmap Kname Pmerge Mname
!ValidatingWebhookConfigurationList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ValidatingWebhookConfiguration r a
=Validation
expression 1 s a
message 2 s
reason 3 s p
messageExpression 4 s
=Variable
name 1 s a
expression 2 s a
=WebhookClientConfig
url 3 s p
service 1 .ServiceReference p
caBundle 2 y
#api.apps.v1
!ControllerRevision
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
data 2 apimachinery.pkg.runtime.RawExtension
revision 3 l r D0 a
!ControllerRevisionList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ControllerRevision r a
!DaemonSet
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .DaemonSetSpec
status 3 .DaemonSetStatus
=DaemonSetCondition
type 1 s r a
status 2 s r a
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
!DaemonSetList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.DaemonSet r a
=DaemonSetSpec
selector 1 apimachinery.pkg.apis.meta.v1.LabelSelector r p a A
template 2 api.core.v1.PodTemplateSpec r a
updateStrategy 3 .DaemonSetUpdateStrategy
minReadySeconds 4 i
revisionHistoryLimit 6 i p
=DaemonSetStatus
currentNumberScheduled 1 i r D0 a
numberMisscheduled 2 i r D0 a
desiredNumberScheduled 3 i r D0 a
numberReady 4 i r D0 a
observedGeneration 5 l
updatedNumberScheduled 6 i
numberAvailable 7 i
numberUnavailable 8 i
collisionCount 9 i p
conditions 10 *.DaemonSetCondition Lmap Ktype Pmerge Mtype
=DaemonSetUpdateStrategy
type 1 s
rollingUpdate 2 .RollingUpdateDaemonSet p
!Deployment
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .DeploymentSpec
status 3 .DeploymentStatus
=DeploymentCondition
type 1 s r a
status 2 s r a
lastUpdateTime 6 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 7 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
!DeploymentList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Deployment r a
=DeploymentSpec
replicas 1 i p
selector 2 apimachinery.pkg.apis.meta.v1.LabelSelector r p a A
template 3 api.core.v1.PodTemplateSpec r a
strategy 4 .DeploymentStrategy PretainKeys
minReadySeconds 5 i
revisionHistoryLimit 6 i p
paused 7 b
progressDeadlineSeconds 9 i p
=DeploymentStatus
observedGeneration 1 l
replicas 2 i
updatedReplicas 3 i
readyReplicas 7 i
availableReplicas 4 i
unavailableReplicas 5 i
terminatingReplicas 9 i p
conditions 6 *.DeploymentCondition Lmap Ktype Pmerge Mtype
collisionCount 8 i p
=DeploymentStrategy
type 1 s
rollingUpdate 2 .RollingUpdateDeployment p
!ReplicaSet
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ReplicaSetSpec
status 3 .ReplicaSetStatus
=ReplicaSetCondition
type 1 s r a
status 2 s r a
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
!ReplicaSetList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ReplicaSet r a
=ReplicaSetSpec
replicas 1 i p
minReadySeconds 4 i
selector 2 apimachinery.pkg.apis.meta.v1.LabelSelector r p a A
template 3 api.core.v1.PodTemplateSpec
=ReplicaSetStatus
replicas 1 i r D0 a
fullyLabeledReplicas 2 i
readyReplicas 4 i
availableReplicas 5 i
terminatingReplicas 7 i p
observedGeneration 3 l
conditions 6 *.ReplicaSetCondition Lmap Ktype Pmerge Mtype
=RollingUpdateDaemonSet
maxUnavailable 1 apimachinery.pkg.util.intstr.IntOrString p
maxSurge 2 apimachinery.pkg.util.intstr.IntOrString p
=RollingUpdateDeployment
maxUnavailable 1 apimachinery.pkg.util.intstr.IntOrString p
maxSurge 2 apimachinery.pkg.util.intstr.IntOrString p
=RollingUpdateStatefulSetStrategy
partition 1 i p
maxUnavailable 2 apimachinery.pkg.util.intstr.IntOrString p
!StatefulSet
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .StatefulSetSpec
status 3 .StatefulSetStatus
=StatefulSetCondition
type 1 s r a
status 2 s r a
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
!StatefulSetList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.StatefulSet r a
=StatefulSetOrdinals
start 1 i D0 a
=StatefulSetPersistentVolumeClaimRetentionPolicy
whenDeleted 1 s
whenScaled 2 s
=StatefulSetSpec
replicas 1 i p
selector 2 apimachinery.pkg.apis.meta.v1.LabelSelector r p a A
template 3 api.core.v1.PodTemplateSpec r a
volumeClaimTemplates 4 *api.core.v1.PersistentVolumeClaim Latomic
serviceName 5 s a
podManagementPolicy 6 s
updateStrategy 7 .StatefulSetUpdateStrategy
revisionHistoryLimit 8 i p
minReadySeconds 9 i
persistentVolumeClaimRetentionPolicy 10 .StatefulSetPersistentVolumeClaimRetentionPolicy p
ordinals 11 .StatefulSetOrdinals p
=StatefulSetStatus
observedGeneration 1 l
replicas 2 i r D0 a
readyReplicas 3 i
currentReplicas 4 i
updatedReplicas 5 i
currentRevision 6 s
updateRevision 7 s
collisionCount 9 i p
conditions 10 *.StatefulSetCondition Lmap Ktype Pmerge Mtype
availableReplicas 11 i D0 a
=StatefulSetUpdateStrategy
type 1 s
rollingUpdate 2 .RollingUpdateStatefulSetStrategy p
#api.authentication.v1
=BoundObjectReference
kind 1 s
apiVersion 2 s
name 3 s
uid 4 s
=ExtraValue
items 1 *s
!SelfSubjectReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
status 2 .SelfSubjectReviewStatus
=SelfSubjectReviewStatus
userInfo 1 .UserInfo
!TokenRequest
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .TokenRequestSpec a
status 3 .TokenRequestStatus
=TokenRequestSpec
audiences 1 *s Latomic a
expirationSeconds 4 l p a
boundObjectRef 3 .BoundObjectReference p a
=TokenRequestStatus
token 1 s a
expirationTimestamp 2 apimachinery.pkg.apis.meta.v1.Time a
!TokenReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .TokenReviewSpec r a
status 3 .TokenReviewStatus
=TokenReviewSpec
token 1 s r
audiences 2 *s Latomic
=TokenReviewStatus
authenticated 1 b
user 2 .UserInfo
audiences 4 *s Latomic
error 3 s
=UserInfo
username 1 s
uid 2 s
groups 3 *s Latomic
extra 4 %.ExtraValue
#api.authorization.v1
=ExtraValue
items 1 *s
=FieldSelectorAttributes
rawSelector 1 s
requirements 2 *apimachinery.pkg.apis.meta.v1.FieldSelectorRequirement Latomic
=LabelSelectorAttributes
rawSelector 1 s
requirements 2 *apimachinery.pkg.apis.meta.v1.LabelSelectorRequirement Latomic
!LocalSubjectAccessReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .SubjectAccessReviewSpec r a
status 3 .SubjectAccessReviewStatus
=NonResourceAttributes
path 1 s
verb 2 s
=NonResourceRule
verbs 1 *s r Latomic a
nonResourceURLs 2 *s Latomic
=ResourceAttributes
namespace 1 s
verb 2 s
group 3 s
version 4 s
resource 5 s
subresource 6 s
name 7 s
fieldSelector 8 .FieldSelectorAttributes p
labelSelector 9 .LabelSelectorAttributes p
=ResourceRule
verbs 1 *s r Latomic a
apiGroups 2 *s Latomic
resources 3 *s Latomic
resourceNames 4 *s Latomic
!SelfSubjectAccessReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .SelfSubjectAccessReviewSpec r a
status 3 .SubjectAccessReviewStatus
=SelfSubjectAccessReviewSpec
resourceAttributes 1 .ResourceAttributes p
nonResourceAttributes 2 .NonResourceAttributes p
!SelfSubjectRulesReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .SelfSubjectRulesReviewSpec r a
status 3 .SubjectRulesReviewStatus
=SelfSubjectRulesReviewSpec
namespace 1 s
!SubjectAccessReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .SubjectAccessReviewSpec r a
status 3 .SubjectAccessReviewStatus
=SubjectAccessReviewSpec
resourceAttributes 1 .ResourceAttributes p
nonResourceAttributes 2 .NonResourceAttributes p
user 3 s
groups 4 *s Latomic
extra 5 %.ExtraValue
uid 6 s
=SubjectAccessReviewStatus
allowed 1 b r Dfalse a
denied 4 b
reason 2 s
evaluationError 3 s
=SubjectRulesReviewStatus
resourceRules 1 *.ResourceRule r Latomic a
nonResourceRules 2 *.NonResourceRule r Latomic a
incomplete 3 b r Dfalse a
evaluationError 4 s
#api.autoscaling.v1
=CrossVersionObjectReference
kind 1 s r a
name 2 s r a
apiVersion 3 s
!HorizontalPodAutoscaler
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .HorizontalPodAutoscalerSpec r
status 3 .HorizontalPodAutoscalerStatus
!HorizontalPodAutoscalerList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.HorizontalPodAutoscaler r a
=HorizontalPodAutoscalerSpec
scaleTargetRef 1 .CrossVersionObjectReference r a A
minReplicas 2 i p
maxReplicas 3 i r D0 a
targetCPUUtilizationPercentage 4 i p
=HorizontalPodAutoscalerStatus
observedGeneration 1 l p
lastScaleTime 2 apimachinery.pkg.apis.meta.v1.Time p
currentReplicas 3 i r D0 a
desiredReplicas 4 i r D0 a
currentCPUUtilizationPercentage 5 i p
!Scale
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ScaleSpec
status 3 .ScaleStatus
=ScaleSpec
replicas 1 i D0
=ScaleStatus
replicas 1 i r D0 a
selector 2 s
#api.autoscaling.v2
=ContainerResourceMetricSource
name 1 s r a
target 2 .MetricTarget r a
container 3 s r a
=ContainerResourceMetricStatus
name 1 s r a
current 2 .MetricValueStatus r a
container 3 s r a
=CrossVersionObjectReference
kind 1 s r a
name 2 s r a
apiVersion 3 s
=ExternalMetricSource
metric 1 .MetricIdentifier r a
target 2 .MetricTarget r a
=ExternalMetricStatus
metric 1 .MetricIdentifier r a
current 2 .MetricValueStatus r a
=HPAScalingPolicy
type 1 s r a
value 2 i r D0 a
periodSeconds 3 i r D0 a
=HPAScalingRules
stabilizationWindowSeconds 3 i p
selectPolicy 1 s p
policies 2 *.HPAScalingPolicy Latomic
tolerance 4 apimachinery.pkg.api.resource.Quantity p
!HorizontalPodAutoscaler
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .HorizontalPodAutoscalerSpec r
status 3 .HorizontalPodAutoscalerStatus
=HorizontalPodAutoscalerBehavior
scaleUp 1 .HPAScalingRules p
scaleDown 2 .HPAScalingRules p
=HorizontalPodAutoscalerCondition
type 1 s r a
status 2 s r a
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
!HorizontalPodAutoscalerList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.HorizontalPodAutoscaler r a
=HorizontalPodAutoscalerSpec
scaleTargetRef 1 .CrossVersionObjectReference r a
minReplicas 2 i p
maxReplicas 3 i r D0 a
metrics 4 *.MetricSpec Latomic
behavior 5 .HorizontalPodAutoscalerBehavior p
=HorizontalPodAutoscalerStatus
observedGeneration 1 l p
lastScaleTime 2 apimachinery.pkg.apis.meta.v1.Time p
currentReplicas 3 i
desiredReplicas 4 i r D0 a
currentMetrics 5 *.MetricStatus Latomic a
conditions 6 *.HorizontalPodAutoscalerCondition Lmap Ktype Pmerge Mtype
=MetricIdentifier
name 1 s r a
selector 2 apimachinery.pkg.apis.meta.v1.LabelSelector p A
=MetricSpec
type 1 s r a
object 2 .ObjectMetricSource p
pods 3 .PodsMetricSource p
resource 4 .ResourceMetricSource p
containerResource 7 .ContainerResourceMetricSource p
external 5 .ExternalMetricSource p
=MetricStatus
type 1 s r a
object 2 .ObjectMetricStatus p
pods 3 .PodsMetricStatus p
resource 4 .ResourceMetricStatus p
containerResource 7 .ContainerResourceMetricStatus p
external 5 .ExternalMetricStatus p
=MetricTarget
type 1 s r a
value 2 apimachinery.pkg.api.resource.Quantity p
averageValue 3 apimachinery.pkg.api.resource.Quantity p
averageUtilization 4 i p
=MetricValueStatus
value 1 apimachinery.pkg.api.resource.Quantity p
averageValue 2 apimachinery.pkg.api.resource.Quantity p
averageUtilization 3 i p
=ObjectMetricSource
describedObject 1 .CrossVersionObjectReference r a
target 2 .MetricTarget r a
metric 3 .MetricIdentifier r a
=ObjectMetricStatus
metric 1 .MetricIdentifier r a
current 2 .MetricValueStatus r a
describedObject 3 .CrossVersionObjectReference r a
=PodsMetricSource
metric 1 .MetricIdentifier r a
target 2 .MetricTarget r a
=PodsMetricStatus
metric 1 .MetricIdentifier r a
current 2 .MetricValueStatus r a
=ResourceMetricSource
name 1 s r a
target 2 .MetricTarget r a
=ResourceMetricStatus
name 1 s r a
current 2 .MetricValueStatus r a
#api.batch.v1
!CronJob
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .CronJobSpec r
status 3 .CronJobStatus
!CronJobList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CronJob r a
=CronJobSpec
schedule 1 s r a
timeZone 8 s p
startingDeadlineSeconds 2 l p
concurrencyPolicy 3 s
suspend 4 b p
jobTemplate 5 .JobTemplateSpec r a
successfulJobsHistoryLimit 6 i p
failedJobsHistoryLimit 7 i p
=CronJobStatus
active 1 *api.core.v1.ObjectReference Latomic A
lastScheduleTime 4 apimachinery.pkg.apis.meta.v1.Time p
lastSuccessfulTime 5 apimachinery.pkg.apis.meta.v1.Time p
!Job
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .JobSpec
status 3 .JobStatus
=JobCondition
type 1 s r a
status 2 s r a
lastProbeTime 3 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time
reason 5 s
message 6 s
!JobList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Job r a
=JobSpec
parallelism 1 i p
completions 2 i p
activeDeadlineSeconds 3 l p
podFailurePolicy 11 .PodFailurePolicy p
successPolicy 16 .SuccessPolicy p
backoffLimit 7 i p
backoffLimitPerIndex 12 i p
maxFailedIndexes 13 i p
selector 4 apimachinery.pkg.apis.meta.v1.LabelSelector p A
manualSelector 5 b p
template 6 api.core.v1.PodTemplateSpec r a
ttlSecondsAfterFinished 8 i p
completionMode 9 s p
suspend 10 b p
podReplacementPolicy 14 s p
managedBy 15 s p
=JobStatus
conditions 1 *.JobCondition Latomic Pmerge Mtype
startTime 2 apimachinery.pkg.apis.meta.v1.Time p
completionTime 3 apimachinery.pkg.apis.meta.v1.Time p
active 4 i
succeeded 5 i
failed 6 i
terminating 11 i p
completedIndexes 7 s
failedIndexes 10 s p
uncountedTerminatedPods 8 .UncountedTerminatedPods p
ready 9 i p
=JobTemplateSpec
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .JobSpec
=PodFailurePolicy
rules 1 *.PodFailurePolicyRule r Latomic a
=PodFailurePolicyOnExitCodesRequirement
containerName 1 s p
operator 2 s r a
values 3 *i r Lset a
=PodFailurePolicyOnPodConditionsPattern
type 1 s r a
status 2 s a
=PodFailurePolicyRule
action 1 s r a
onExitCodes 2 .PodFailurePolicyOnExitCodesRequirement p
onPodConditions 3 *.PodFailurePolicyOnPodConditionsPattern Latomic
=SuccessPolicy
rules 1 *.SuccessPolicyRule r Latomic a
=SuccessPolicyRule
succeededIndexes 1 s p
succeededCount 2 i p
=UncountedTerminatedPods
succeeded 1 *s Lset
failed 2 *s Lset
#api.certificates.v1
!CertificateSigningRequest
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .CertificateSigningRequestSpec r a
status 3 .CertificateSigningRequestStatus
=CertificateSigningRequestCondition
type 1 s r a
status 6 s r a
reason 2 s
message 3 s
lastUpdateTime 4 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 5 apimachinery.pkg.apis.meta.v1.Time
!CertificateSigningRequestList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CertificateSigningRequest r a
=CertificateSigningRequestSpec
request 1 y r a
signerName 7 s r a
expirationSeconds 8 i p
usages 5 *s Latomic
username 2 s
uid 3 s
groups 4 *s Latomic
extra 6 %.ExtraValue
=CertificateSigningRequestStatus
conditions 1 *.CertificateSigningRequestCondition Lmap Ktype
certificate 2 y
=ExtraValue
items 1 *s
#api.coordination.v1
!Lease
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .LeaseSpec
!LeaseList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Lease r a
=LeaseSpec
holderIdentity 1 s p
leaseDurationSeconds 2 i p
acquireTime 3 apimachinery.pkg.apis.meta.v1.MicroTime p
renewTime 4 apimachinery.pkg.apis.meta.v1.MicroTime p
leaseTransitions 5 i p
strategy 6 s p
preferredHolder 7 s p
#api.core.v1
=AWSElasticBlockStoreVolumeSource
volumeID 1 s r a
fsType 2 s
partition 3 i
readOnly 4 b
=Affinity
nodeAffinity 1 .NodeAffinity p
podAffinity 2 .PodAffinity p
podAntiAffinity 3 .PodAntiAffinity p
=AppArmorProfile
type 1 s r a
localhostProfile 2 s p
=AttachedVolume
name 1 s r a
devicePath 2 s r a
=AzureDiskVolumeSource
diskName 1 s r a
diskURI 2 s r a
cachingMode 3 s D"ReadWrite" p
fsType 4 s D"ext4" p
readOnly 5 b Dfalse p
kind 6 s D"Shared" p
=AzureFilePersistentVolumeSource
secretName 1 s r a
shareName 2 s r a
readOnly 3 b
secretNamespace 4 s p a
=AzureFileVolumeSource
secretName 1 s r a
shareName 2 s r a
readOnly 3 b
!Binding
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
target 2 .ObjectReference r a A
=CSIPersistentVolumeSource
driver 1 s r a
volumeHandle 2 s r a
readOnly 3 b
fsType 4 s
volumeAttributes 5 %s
controllerPublishSecretRef 6 .SecretReference p A
nodeStageSecretRef 7 .SecretReference p A
nodePublishSecretRef 8 .SecretReference p A
controllerExpandSecretRef 9 .SecretReference p A
nodeExpandSecretRef 10 .SecretReference p A
=CSIVolumeSource
driver 1 s r a
readOnly 2 b p
fsType 3 s p
volumeAttributes 4 %s
nodePublishSecretRef 5 .LocalObjectReference p A
=Capabilities
add 1 *s Latomic
drop 2 *s Latomic
=CephFSPersistentVolumeSource
monitors 1 *s r Latomic a
path 2 s
user 3 s
secretFile 4 s
secretRef 5 .SecretReference p A
readOnly 6 b
=CephFSVolumeSource
monitors 1 *s r Latomic a
path 2 s
user 3 s
secretFile 4 s
secretRef 5 .LocalObjectReference p A
readOnly 6 b
=CinderPersistentVolumeSource
volumeID 1 s r a
fsType 2 s
readOnly 3 b
secretRef 4 .SecretReference p A
=CinderVolumeSource
volumeID 1 s r a
fsType 2 s
readOnly 3 b
secretRef 4 .LocalObjectReference p A
=ClientIPConfig
timeoutSeconds 1 i p
=ClusterTrustBundleProjection
name 1 s p
signerName 2 s p
labelSelector 3 apimachinery.pkg.apis.meta.v1.LabelSelector p A
optional 5 b p
path 4 s r a
=ComponentCondition
type 1 s r a
status 2 s r a
message 3 s
error 4 s
!ComponentStatus
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
conditions 2 *.ComponentCondition Lmap Ktype Pmerge Mtype
!ComponentStatusList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ComponentStatus r a
!ConfigMap
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
immutable 4 b p
data 2 %s
binaryData 3 %y
=ConfigMapEnvSource
localObjectReference 1 .LocalObjectReference n A
optional 2 b p
=ConfigMapKeySelector
localObjectReference 1 .LocalObjectReference n A
key 2 s r a
optional 3 b p
!ConfigMapList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ConfigMap r a
=ConfigMapNodeConfigSource
namespace 1 s r a
name 2 s r a
uid 3 s
resourceVersion 4 s
kubeletConfigKey 5 s r a
=ConfigMapProjection
localObjectReference 1 .LocalObjectReference n A
items 2 *.KeyToPath Latomic
optional 4 b p
=ConfigMapVolumeSource
localObjectReference 1 .LocalObjectReference n A
items 2 *.KeyToPath Latomic
defaultMode 3 i p
optional 4 b p
=Container
name 1 s r a
image 2 s
command 3 *s Latomic
args 4 *s Latomic
workingDir 5 s
ports 6 *.ContainerPort Lmap KcontainerPort,protocol Pmerge McontainerPort
envFrom 19 *.EnvFromSource Latomic
env 7 *.EnvVar Lmap Kname Pmerge Mname
resources 8 .ResourceRequirements
resizePolicy 23 *.ContainerResizePolicy Latomic
restartPolicy 24 s p
restartPolicyRules 25 *.ContainerRestartRule Latomic
volumeMounts 9 *.VolumeMount Lmap KmountPath Pmerge MmountPath
volumeDevices 21 *.VolumeDevice Lmap KdevicePath Pmerge MdevicePath
livenessProbe 10 .Probe p
readinessProbe 11 .Probe p
startupProbe 22 .Probe p
lifecycle 12 .Lifecycle p
terminationMessagePath 13 s
terminationMessagePolicy 20 s
imagePullPolicy 14 s
securityContext 15 .SecurityContext p
stdin 16 b
stdinOnce 17 b
tty 18 b
=ContainerExtendedResourceRequest
containerName 1 s r a
resourceName 2 s r a
requestName 3 s r a
=ContainerImage
names 1 *s Latomic a
sizeBytes 2 l
=ContainerPort
name 1 s
hostPort 2 i
containerPort 3 i r D0 a
protocol 4 s D"TCP"
hostIP 5 s
=ContainerResizePolicy
resourceName 1 s r a
restartPolicy 2 s r a
=ContainerRestartRule
action 1 s r
exitCodes 2 .ContainerRestartRuleOnExitCodes p
=ContainerRestartRuleOnExitCodes
operator 1 s r
values 2 *i Lset
=ContainerState
waiting 1 .ContainerStateWaiting p
running 2 .ContainerStateRunning p
terminated 3 .ContainerStateTerminated p
=ContainerStateRunning
startedAt 1 apimachinery.pkg.apis.meta.v1.Time
=ContainerStateTerminated
exitCode 1 i r D0 a
signal 2 i
reason 3 s
message 4 s
startedAt 5 apimachinery.pkg.apis.meta.v1.Time
finishedAt 6 apimachinery.pkg.apis.meta.v1.Time
containerID 7 s
=ContainerStateWaiting
reason 1 s
message 2 s
=ContainerStatus
name 1 s r a
state 2 .ContainerState
lastState 3 .ContainerState
ready 4 b r Dfalse a
restartCount 5 i r D0 a
image 6 s r a
imageID 7 s r a
containerID 8 s
started 9 b p
allocatedResources 10 %apimachinery.pkg.api.resource.Quantity
resources 11 .ResourceRequirements p
volumeMounts 12 *.VolumeMountStatus Lmap KmountPath Pmerge MmountPath
user 13 .ContainerUser p
allocatedResourcesStatus 14 *.ResourceStatus Lmap Kname Pmerge Mname
stopSignal 15 s p
=ContainerUser
linux 1 .LinuxContainerUser p
=DaemonEndpoint
Port 1 i r D0 a
=DownwardAPIProjection
items 1 *.DownwardAPIVolumeFile Latomic
=DownwardAPIVolumeFile
path 1 s r a
fieldRef 2 .ObjectFieldSelector p A
resourceFieldRef 3 .ResourceFieldSelector p A
mode 4 i p
=DownwardAPIVolumeSource
items 1 *.DownwardAPIVolumeFile Latomic
defaultMode 2 i p
=EmptyDirVolumeSource
medium 1 s
sizeLimit 2 apimachinery.pkg.api.resource.Quantity p
=EndpointAddress
ip 1 s r a
hostname 3 s
nodeName 4 s p
targetRef 2 .ObjectReference p A
=EndpointPort
name 1 s
port 2 i r D0 a
protocol 3 s
appProtocol 4 s p
=EndpointSubset
addresses 1 *.EndpointAddress Latomic A
notReadyAddresses 2 *.EndpointAddress Latomic A
ports 3 *.EndpointPort Latomic A
!Endpoints
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
subsets 2 *.EndpointSubset Latomic
!EndpointsList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Endpoints r a
=EnvFromSource
prefix 1 s
configMapRef 2 .ConfigMapEnvSource p
secretRef 3 .SecretEnvSource p
=EnvVar
name 1 s r a
value 2 s
valueFrom 3 .EnvVarSource p
=EnvVarSource
fieldRef 1 .ObjectFieldSelector p A
resourceFieldRef 2 .ResourceFieldSelector p A
configMapKeyRef 3 .ConfigMapKeySelector p A
secretKeyRef 4 .SecretKeySelector p A
fileKeyRef 5 .FileKeySelector p A
=EphemeralContainer
ephemeralContainerCommon 1 .EphemeralContainerCommon n
targetContainerName 2 s
=EphemeralContainerCommon
name 1 s a
image 2 s
command 3 *s
args 4 *s
workingDir 5 s
ports 6 *.ContainerPort Lmap KcontainerPort,protocol Pmerge McontainerPort
envFrom 19 *.EnvFromSource
env 7 *.EnvVar Lmap Kname Pmerge Mname
resources 8 .ResourceRequirements
resizePolicy 23 *.ContainerResizePolicy
restartPolicy 24 s p
restartPolicyRules 25 *.ContainerRestartRule
volumeMounts 9 *.VolumeMount Lmap KmountPath Pmerge MmountPath
volumeDevices 21 *.VolumeDevice Lmap KdevicePath Pmerge MdevicePath
livenessProbe 10 .Probe p
readinessProbe 11 .Probe p
startupProbe 22 .Probe p
lifecycle 12 .Lifecycle p
terminationMessagePath 13 s
terminationMessagePolicy 20 s
imagePullPolicy 14 s
securityContext 15 .SecurityContext p
stdin 16 b
stdinOnce 17 b
tty 18 b
=EphemeralVolumeSource
volumeClaimTemplate 1 .PersistentVolumeClaimTemplate p
!Event
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta r a
involvedObject 2 .ObjectReference r a A
reason 3 s
message 4 s
source 5 .EventSource
firstTimestamp 6 apimachinery.pkg.apis.meta.v1.Time
lastTimestamp 7 apimachinery.pkg.apis.meta.v1.Time
count 8 i
type 9 s
eventTime 10 apimachinery.pkg.apis.meta.v1.MicroTime
series 11 .EventSeries p
action 12 s
related 13 .ObjectReference p A
reportingComponent 14 s a
reportingInstance 15 s a
!EventList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Event r a
=EventSeries
count 1 i
lastObservedTime 2 apimachinery.pkg.apis.meta.v1.MicroTime
=EventSource
component 1 s
host 2 s
=ExecAction
command 1 *s Latomic
=FCVolumeSource
targetWWNs 1 *s Latomic
lun 2 i p
fsType 3 s
readOnly 4 b
wwids 5 *s Latomic
=FileKeySelector
volumeName 1 s r a
path 2 s r a
key 3 s r a
optional 4 b Dfalse p
=FlexPersistentVolumeSource
driver 1 s r a
fsType 2 s
secretRef 3 .SecretReference p A
readOnly 4 b
options 5 %s
=FlexVolumeSource
driver 1 s r a
fsType 2 s
secretRef 3 .LocalObjectReference p A
readOnly 4 b
options 5 %s
=FlockerVolumeSource
datasetName 1 s
datasetUUID 2 s
=GCEPersistentDiskVolumeSource
pdName 1 s r a
fsType 2 s
partition 3 i
readOnly 4 b
=GRPCAction
port 1 i r D0 a
service 2 s p a
=GitRepoVolumeSource
repository 1 s r a
revision 2 s
directory 3 s
=GlusterfsPersistentVolumeSource
endpoints 1 s r a
path 2 s r a
readOnly 3 b
endpointsNamespace 4 s p
=GlusterfsVolumeSource
endpoints 1 s r a
path 2 s r a
readOnly 3 b
=HTTPGetAction
path 1 s
port 2 apimachinery.pkg.util.intstr.IntOrString r a
host 3 s
scheme 4 s
httpHeaders 5 *.HTTPHeader Latomic
=HTTPHeader
name 1 s r a
value 2 s r a
=HostAlias
ip 1 s r a
hostnames 2 *s Latomic
=HostIP
ip 1 s r a
=HostPathVolumeSource
path 1 s r a
type 2 s p
=ISCSIPersistentVolumeSource
targetPortal 1 s r a
iqn 2 s r a
lun 3 i r D0 a
iscsiInterface 4 s D"default"
fsType 5 s
readOnly 6 b
portals 7 *s Latomic
chapAuthDiscovery 8 b
chapAuthSession 11 b
secretRef 10 .SecretReference p A
initiatorName 12 s p
=ISCSIVolumeSource
targetPortal 1 s r a
iqn 2 s r a
lun 3 i r D0 a
iscsiInterface 4 s D"default"
fsType 5 s
readOnly 6 b
portals 7 *s Latomic
chapAuthDiscovery 8 b
chapAuthSession 11 b
secretRef 10 .LocalObjectReference p A
initiatorName 12 s p
=ImageVolumeSource
reference 1 s
pullPolicy 2 s
=ImageVolumeStatus
imageRef 1 s r
=KeyToPath
key 1 s r a
path 2 s r a
mode 3 i p
=Lifecycle
postStart 1 .LifecycleHandler p
preStop 2 .LifecycleHandler p
stopSignal 3 s p
=LifecycleHandler
exec 1 .ExecAction p
httpGet 2 .HTTPGetAction p
tcpSocket 3 .TCPSocketAction p
sleep 4 .SleepAction p
!LimitRange
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .LimitRangeSpec
=LimitRangeItem
type 1 s r a
max 2 %apimachinery.pkg.api.resource.Quantity
min 3 %apimachinery.pkg.api.resource.Quantity
default 4 %apimachinery.pkg.api.resource.Quantity
defaultRequest 5 %apimachinery.pkg.api.resource.Quantity
maxLimitRequestRatio 6 %apimachinery.pkg.api.resource.Quantity
!LimitRangeList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.LimitRange r a
=LimitRangeSpec
limits 1 *.LimitRangeItem r Latomic a
=LinuxContainerUser
uid 1 l r D0 a
gid 2 l r D0 a
supplementalGroups 3 *l Latomic
=LoadBalancerIngress
ip 1 s
hostname 2 s
ipMode 3 s p
ports 4 *.PortStatus Latomic
=LoadBalancerStatus
ingress 1 *.LoadBalancerIngress Latomic
=LocalObjectReference
name 1 s
=LocalVolumeSource
path 1 s r a
fsType 2 s p
=ModifyVolumeStatus
targetVolumeAttributesClassName 1 s
status 2 s r a
=NFSVolumeSource
server 1 s r a
path 2 s r a
readOnly 3 b
!Namespace
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .NamespaceSpec
status 3 .NamespaceStatus
=NamespaceCondition
type 1 s r a
status 2 s r a
lastTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time
reason 5 s
message 6 s
!NamespaceList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Namespace r a
=NamespaceSpec
finalizers 1 *s Latomic
=NamespaceStatus
phase 1 s
conditions 2 *.NamespaceCondition Lmap Ktype Pmerge Mtype
!Node
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .NodeSpec
status 3 .NodeStatus
=NodeAddress
type 1 s r a
address 2 s r a
=NodeAffinity
requiredDuringSchedulingIgnoredDuringExecution 1 .NodeSelector p A
preferredDuringSchedulingIgnoredDuringExecution 2 *.PreferredSchedulingTerm Latomic
=NodeAllocatableResourceClaimStatus
resourceClaimName 1 s r a
containers 2 *s Lset
resources 3 %apimachinery.pkg.api.resource.Quantity r a
=NodeCondition
type 1 s r a
status 2 s r a
lastHeartbeatTime 3 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time
reason 5 s
message 6 s
=NodeConfigSource
configMap 2 .ConfigMapNodeConfigSource p
=NodeConfigStatus
assigned 1 .NodeConfigSource p
active 2 .NodeConfigSource p
lastKnownGood 3 .NodeConfigSource p
error 4 s
=NodeDaemonEndpoints
kubeletEndpoint 1 .DaemonEndpoint
=NodeFeatures
supplementalGroupsPolicy 1 b p
!NodeList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Node r a
=NodeRuntimeHandler
name 1 s a
features 2 .NodeRuntimeHandlerFeatures p
=NodeRuntimeHandlerFeatures
recursiveReadOnlyMounts 1 b p
userNamespaces 2 b p
=NodeSelector
nodeSelectorTerms 1 *.NodeSelectorTerm r Latomic a A
=NodeSelectorRequirement
key 1 s r a
operator 2 s r a
values 3 *s Latomic
=NodeSelectorTerm
matchExpressions 1 *.NodeSelectorRequirement Latomic
matchFields 2 *.NodeSelectorRequirement Latomic
=NodeSpec
podCIDR 1 s
podCIDRs 7 *s Lset Pmerge
providerID 3 s
unschedulable 4 b
taints 5 *.Taint Latomic
configSource 6 .NodeConfigSource p
externalID 2 s
=NodeStatus
capacity 1 %apimachinery.pkg.api.resource.Quantity
allocatable 2 %apimachinery.pkg.api.resource.Quantity
phase 3 s
conditions 4 *.NodeCondition Lmap Ktype Pmerge Mtype
addresses 5 *.NodeAddress Lmap Ktype Pmerge Mtype
daemonEndpoints 6 .NodeDaemonEndpoints
nodeInfo 7 .NodeSystemInfo
images 8 *.ContainerImage Latomic
volumesInUse 9 *s Latomic
volumesAttached 10 *.AttachedVolume Latomic
config 11 .NodeConfigStatus p
runtimeHandlers 12 *.NodeRuntimeHandler Latomic
features 13 .NodeFeatures p
declaredFeatures 14 *s Latomic
=NodeSwapStatus
capacity 1 l p
=NodeSystemInfo
machineID 1 s r a
systemUUID 2 s r a
bootID 3 s r a
kernelVersion 4 s r a
osImage 5 s r a
containerRuntimeVersion 6 s r a
kubeletVersion 7 s r a
kubeProxyVersion 8 s r a
operatingSystem 9 s r a
architecture 10 s r a
swap 11 .NodeSwapStatus p
=ObjectFieldSelector
apiVersion 1 s
fieldPath 2 s r a
=ObjectReference
kind 1 s
namespace 2 s
name 3 s
uid 4 s
apiVersion 5 s
resourceVersion 6 s
fieldPath 7 s
!PersistentVolume
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PersistentVolumeSpec
status 3 .PersistentVolumeStatus
!PersistentVolumeClaim
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PersistentVolumeClaimSpec
status 3 .PersistentVolumeClaimStatus
=PersistentVolumeClaimCondition
type 1 s r a
status 2 s r a
lastProbeTime 3 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time
reason 5 s
message 6 s
!PersistentVolumeClaimList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PersistentVolumeClaim r a
=PersistentVolumeClaimSpec
accessModes 1 *s Latomic
selector 4 apimachinery.pkg.apis.meta.v1.LabelSelector p A
resources 2 .VolumeResourceRequirements
volumeName 3 s
storageClassName 5 s p
volumeMode 6 s p
dataSource 7 .TypedLocalObjectReference p A
dataSourceRef 8 .TypedObjectReference p
volumeAttributesClassName 9 s p
=PersistentVolumeClaimStatus
phase 1 s
accessModes 2 *s Latomic
capacity 3 %apimachinery.pkg.api.resource.Quantity
conditions 4 *.PersistentVolumeClaimCondition Lmap Ktype Pmerge Mtype
allocatedResources 5 %apimachinery.pkg.api.resource.Quantity
allocatedResourceStatuses 7 %s Tgranular
currentVolumeAttributesClassName 8 s p
modifyVolumeStatus 9 .ModifyVolumeStatus p
=PersistentVolumeClaimTemplate
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PersistentVolumeClaimSpec r a
=PersistentVolumeClaimVolumeSource
claimName 1 s r a
readOnly 2 b
!PersistentVolumeList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PersistentVolume r a
=PersistentVolumeSource
gcePersistentDisk 1 .GCEPersistentDiskVolumeSource p
awsElasticBlockStore 2 .AWSElasticBlockStoreVolumeSource p
hostPath 3 .HostPathVolumeSource p
glusterfs 4 .GlusterfsPersistentVolumeSource p
nfs 5 .NFSVolumeSource p
rbd 6 .RBDPersistentVolumeSource p
iscsi 7 .ISCSIPersistentVolumeSource p
cinder 8 .CinderPersistentVolumeSource p
cephfs 9 .CephFSPersistentVolumeSource p
fc 10 .FCVolumeSource p
flocker 11 .FlockerVolumeSource p
flexVolume 12 .FlexPersistentVolumeSource p
azureFile 13 .AzureFilePersistentVolumeSource p
vsphereVolume 14 .VsphereVirtualDiskVolumeSource p
quobyte 15 .QuobyteVolumeSource p
azureDisk 16 .AzureDiskVolumeSource p
photonPersistentDisk 17 .PhotonPersistentDiskVolumeSource p
portworxVolume 18 .PortworxVolumeSource p
scaleIO 19 .ScaleIOPersistentVolumeSource p
local 20 .LocalVolumeSource p
storageos 21 .StorageOSPersistentVolumeSource p
csi 22 .CSIPersistentVolumeSource p
=PersistentVolumeSpec
capacity 1 %apimachinery.pkg.api.resource.Quantity
persistentVolumeSource 2 .PersistentVolumeSource n
accessModes 3 *s Latomic
claimRef 4 .ObjectReference Tgranular p A
persistentVolumeReclaimPolicy 5 s
storageClassName 6 s
mountOptions 7 *s Latomic
volumeMode 8 s p
nodeAffinity 9 .VolumeNodeAffinity p
volumeAttributesClassName 10 s p
=PersistentVolumeStatus
phase 1 s
message 2 s
reason 3 s
lastPhaseTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time p
=PhotonPersistentDiskVolumeSource
pdID 1 s r a
fsType 2 s
!Pod
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PodSpec
status 3 .PodStatus
=PodAffinity
requiredDuringSchedulingIgnoredDuringExecution 1 *.PodAffinityTerm Latomic
preferredDuringSchedulingIgnoredDuringExecution 2 *.WeightedPodAffinityTerm Latomic
=PodAffinityTerm
labelSelector 1 apimachinery.pkg.apis.meta.v1.LabelSelector p A
namespaces 2 *s Latomic
topologyKey 3 s r a
namespaceSelector 4 apimachinery.pkg.apis.meta.v1.LabelSelector p A
matchLabelKeys 5 *s Latomic
mismatchLabelKeys 6 *s Latomic
=PodAntiAffinity
requiredDuringSchedulingIgnoredDuringExecution 1 *.PodAffinityTerm Latomic
preferredDuringSchedulingIgnoredDuringExecution 2 *.WeightedPodAffinityTerm Latomic
=PodCertificateProjection
signerName 1 s r
keyType 2 s r
maxExpirationSeconds 3 i p
credentialBundlePath 4 s
keyPath 5 s
certificateChainPath 6 s
userAnnotations 7 %s
=PodCondition
type 1 s r a
observedGeneration 7 l
status 2 s r a
lastProbeTime 3 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time
reason 5 s
message 6 s
=PodDNSConfig
nameservers 1 *s Latomic
searches 2 *s Latomic
options 3 *.PodDNSConfigOption Latomic
=PodDNSConfigOption
name 1 s
value 2 s p
=PodExtendedResourceClaimStatus
requestMappings 1 *.ContainerExtendedResourceRequest r Latomic a
resourceClaimName 2 s r a
=PodIP
ip 1 s r a
!PodList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Pod r a
=PodLogOptions
container 1 s
follow 2 b
previous 3 b
sinceSeconds 4 l p
sinceTime 5 apimachinery.pkg.apis.meta.v1.Time p
timestamps 6 b
tailLines 7 l p
limitBytes 8 l p
insecureSkipTLSVerifyBackend 9 b
stream 10 s p
=PodOS
name 1 s r a
=PodReadinessGate
conditionType 1 s r a
=PodResourceClaim
name 1 s r a
resourceClaimName 3 s p
resourceClaimTemplateName 4 s p
=PodResourceClaimStatus
name 1 s r a
resourceClaimName 2 s p
=PodSchedulingGate
name 1 s r a
=PodSchedulingGroup
podGroupName 1 s p
=PodSecurityContext
seLinuxOptions 1 .SELinuxOptions p
windowsOptions 8 .WindowsSecurityContextOptions p
runAsUser 2 l p
runAsGroup 6 l p
runAsNonRoot 3 b p
supplementalGroups 4 *l Latomic
supplementalGroupsPolicy 12 s p
fsGroup 5 l p
sysctls 7 *.Sysctl Latomic
fsGroupChangePolicy 9 s p
seccompProfile 10 .SeccompProfile p
appArmorProfile 11 .AppArmorProfile p
seLinuxChangePolicy 13 s p
=PodSpec
volumes 1 *.Volume Lmap Kname Pmerge,retainKeys Mname
initContainers 20 *.Container Lmap Kname Pmerge Mname
containers 2 *.Container r Lmap Kname Pmerge Mname a
ephemeralContainers 34 *.EphemeralContainer Lmap Kname Pmerge Mname
restartPolicy 3 s
terminationGracePeriodSeconds 4 l p
activeDeadlineSeconds 5 l p
dnsPolicy 6 s
nodeSelector 7 %s Tatomic
serviceAccountName 8 s
serviceAccount 9 s
automountServiceAccountToken 21 b p
nodeName 10 s
hostNetwork 11 b
hostPID 12 b
hostIPC 13 b
shareProcessNamespace 27 b p
securityContext 14 .PodSecurityContext p
imagePullSecrets 15 *.LocalObjectReference Lmap Kname Pmerge Mname A
hostname 16 s
subdomain 17 s
affinity 18 .Affinity p
schedulerName 19 s
tolerations 22 *.Toleration Latomic
hostAliases 23 *.HostAlias Lmap Kip Pmerge Mip
priorityClassName 24 s
priority 25 i p
dnsConfig 26 .PodDNSConfig p
readinessGates 28 *.PodReadinessGate Latomic
runtimeClassName 29 s p
enableServiceLinks 30 b p
preemptionPolicy 31 s p
overhead 32 %apimachinery.pkg.api.resource.Quantity
topologySpreadConstraints 33 *.TopologySpreadConstraint
+ Lmap KtopologyKey,whenUnsatisfiable Pmerge MtopologyKey
setHostnameAsFQDN 35 b p
os 36 .PodOS p
hostUsers 37 b p
schedulingGates 38 *.PodSchedulingGate Lmap Kname Pmerge Mname
resourceClaims 39 *.PodResourceClaim Lmap Kname Pmerge,retainKeys Mname
resources 40 .ResourceRequirements p
hostnameOverride 41 s p
schedulingGroup 43 .PodSchedulingGroup p
=PodStatus
observedGeneration 17 l
phase 1 s
conditions 2 *.PodCondition Lmap Ktype Pmerge Mtype
message 3 s
reason 4 s
nominatedNodeName 11 s
hostIP 5 s
hostIPs 16 *.HostIP Latomic Pmerge Mip
podIP 6 s
podIPs 12 *.PodIP Lmap Kip Pmerge Mip
startTime 7 apimachinery.pkg.apis.meta.v1.Time p
initContainerStatuses 10 *.ContainerStatus Latomic
containerStatuses 8 *.ContainerStatus Latomic
qosClass 9 s
ephemeralContainerStatuses 13 *.ContainerStatus Latomic
resize 14 s
resourceClaimStatuses 15 *.PodResourceClaimStatus Lmap Kname Pmerge,retainKeys Mname
extendedResourceClaimStatus 18 .PodExtendedResourceClaimStatus p
allocatedResources 19 %apimachinery.pkg.api.resource.Quantity
resources 20 .ResourceRequirements p
nodeAllocatableResourceClaimStatuses 21 *.NodeAllocatableResourceClaimStatus Latomic
!PodTemplate
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
template 2 .PodTemplateSpec
!PodTemplateList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PodTemplate r a
=PodTemplateSpec
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PodSpec
=PortStatus
port 1 i r D0 a
protocol 2 s r a
error 3 s p
=PortworxVolumeSource
volumeID 1 s r a
fsType 2 s
readOnly 3 b
=PreferredSchedulingTerm
weight 1 i r D0 a
preference 2 .NodeSelectorTerm r a A
=Probe
handler 1 .ProbeHandler n
initialDelaySeconds 2 i
timeoutSeconds 3 i
periodSeconds 4 i
successThreshold 5 i
failureThreshold 6 i
terminationGracePeriodSeconds 7 l p
=ProbeHandler
exec 1 .ExecAction p
httpGet 2 .HTTPGetAction p
tcpSocket 3 .TCPSocketAction p
grpc 4 .GRPCAction p
=ProjectedVolumeSource
sources 1 *.VolumeProjection Latomic a
defaultMode 2 i p
=QuobyteVolumeSource
registry 1 s r a
volume 2 s r a
readOnly 3 b
user 4 s
group 5 s
tenant 6 s
=RBDPersistentVolumeSource
monitors 1 *s r Latomic a
image 2 s r a
fsType 3 s
pool 4 s D"rbd"
user 5 s D"admin"
keyring 6 s D"/etc/ceph/keyring"
secretRef 7 .SecretReference p A
readOnly 8 b
=RBDVolumeSource
monitors 1 *s r Latomic a
image 2 s r a
fsType 3 s
pool 4 s D"rbd"
user 5 s D"admin"
keyring 6 s D"/etc/ceph/keyring"
secretRef 7 .LocalObjectReference p A
readOnly 8 b
!ReplicationController
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ReplicationControllerSpec
status 3 .ReplicationControllerStatus
=ReplicationControllerCondition
type 1 s r a
status 2 s r a
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
!ReplicationControllerList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ReplicationController r a
=ReplicationControllerSpec
replicas 1 i D1 p
minReadySeconds 4 i D0
selector 2 %s Tatomic
template 3 .PodTemplateSpec p
=ReplicationControllerStatus
replicas 1 i r D0 a
fullyLabeledReplicas 2 i
readyReplicas 4 i
availableReplicas 5 i
observedGeneration 3 l
conditions 6 *.ReplicationControllerCondition Lmap Ktype Pmerge Mtype
=ResourceClaim
name 1 s r a
request 2 s
=ResourceFieldSelector
containerName 1 s
resource 2 s r a
divisor 3 apimachinery.pkg.api.resource.Quantity
=ResourceHealth
resourceID 1 s r a
health 2 s
message 6 s p
!ResourceQuota
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ResourceQuotaSpec
status 3 .ResourceQuotaStatus
!ResourceQuotaList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ResourceQuota r a
=ResourceQuotaSpec
hard 1 %apimachinery.pkg.api.resource.Quantity
scopes 2 *s Latomic
scopeSelector 3 .ScopeSelector p A
=ResourceQuotaStatus
hard 1 %apimachinery.pkg.api.resource.Quantity
used 2 %apimachinery.pkg.api.resource.Quantity
=ResourceRequirements
limits 1 %apimachinery.pkg.api.resource.Quantity
requests 2 %apimachinery.pkg.api.resource.Quantity
claims 3 *.ResourceClaim Lmap Kname
=ResourceStatus
name 1 s r a
resources 2 *.ResourceHealth Lmap KresourceID
=SELinuxOptions
user 1 s
role 2 s
type 3 s
level 4 s
=ScaleIOPersistentVolumeSource
gateway 1 s r a
system 2 s r a
secretRef 3 .SecretReference r p a A
sslEnabled 4 b
protectionDomain 5 s
storagePool 6 s
storageMode 7 s D"ThinProvisioned"
volumeName 8 s
fsType 9 s D"xfs"
readOnly 10 b
=ScaleIOVolumeSource
gateway 1 s r a
system 2 s r a
secretRef 3 .LocalObjectReference r p a A
sslEnabled 4 b
protectionDomain 5 s
storagePool 6 s
storageMode 7 s D"ThinProvisioned"
volumeName 8 s
fsType 9 s D"xfs"
readOnly 10 b
=ScopeSelector
matchExpressions 1 *.ScopedResourceSelectorRequirement Latomic
=ScopedResourceSelectorRequirement
scopeName 1 s r a
operator 2 s r a
values 3 *s Latomic
=SeccompProfile
type 1 s r a
localhostProfile 2 s p
!Secret
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
immutable 5 b p
data 2 %y
stringData 4 %s
type 3 s
=SecretEnvSource
localObjectReference 1 .LocalObjectReference n A
optional 2 b p
=SecretKeySelector
localObjectReference 1 .LocalObjectReference n A
key 2 s r a
optional 3 b p
!SecretList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Secret r a
=SecretProjection
localObjectReference 1 .LocalObjectReference n A
items 2 *.KeyToPath Latomic
optional 4 b p
=SecretReference
name 1 s
namespace 2 s
=SecretVolumeSource
secretName 1 s
items 2 *.KeyToPath Latomic
defaultMode 3 i p
optional 4 b p
=SecurityContext
capabilities 1 .Capabilities p
privileged 2 b p
seLinuxOptions 3 .SELinuxOptions p
windowsOptions 10 .WindowsSecurityContextOptions p
runAsUser 4 l p
runAsGroup 8 l p
runAsNonRoot 5 b p
readOnlyRootFilesystem 6 b p
allowPrivilegeEscalation 7 b p
procMount 9 s p
seccompProfile 11 .SeccompProfile p
appArmorProfile 12 .AppArmorProfile p
!Service
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ServiceSpec
status 3 .ServiceStatus
!ServiceAccount
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
secrets 2 *.ObjectReference Lmap Kname Pmerge Mname A
imagePullSecrets 3 *.LocalObjectReference Latomic A
automountServiceAccountToken 4 b p
!ServiceAccountList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ServiceAccount r a
=ServiceAccountTokenProjection
audience 1 s
expirationSeconds 2 l p
path 3 s r a
!ServiceList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Service r a
=ServicePort
name 1 s
protocol 2 s D"TCP"
appProtocol 6 s p
port 3 i r D0 a
targetPort 4 apimachinery.pkg.util.intstr.IntOrString
nodePort 5 i
=ServiceSpec
ports 1 *.ServicePort Lmap Kport,protocol Pmerge Mport
selector 2 %s Tatomic
clusterIP 3 s
clusterIPs 18 *s Latomic
type 4 s
externalIPs 5 *s Latomic
sessionAffinity 7 s
loadBalancerIP 8 s
loadBalancerSourceRanges 9 *s Latomic
externalName 10 s
externalTrafficPolicy 11 s
healthCheckNodePort 12 i
publishNotReadyAddresses 13 b
sessionAffinityConfig 14 .SessionAffinityConfig p
ipFamilies 19 *s Latomic
ipFamilyPolicy 17 s p
allocateLoadBalancerNodePorts 20 b p
loadBalancerClass 21 s p
internalTrafficPolicy 22 s p
trafficDistribution 23 s p
=ServiceStatus
loadBalancer 1 .LoadBalancerStatus
conditions 2 *apimachinery.pkg.apis.meta.v1.Condition Lmap Ktype Pmerge Mtype
=SessionAffinityConfig
clientIP 1 .ClientIPConfig p
=SleepAction
seconds 1 l r D0 a
=StorageOSPersistentVolumeSource
volumeName 1 s
volumeNamespace 2 s
fsType 3 s
readOnly 4 b
secretRef 5 .ObjectReference p A
=StorageOSVolumeSource
volumeName 1 s
volumeNamespace 2 s
fsType 3 s
readOnly 4 b
secretRef 5 .LocalObjectReference p A
=Sysctl
name 1 s r a
value 2 s r a
=TCPSocketAction
port 1 apimachinery.pkg.util.intstr.IntOrString r a
host 2 s
=Taint
key 1 s r a
value 2 s
effect 3 s r a
timeAdded 4 apimachinery.pkg.apis.meta.v1.Time p
=Toleration
key 1 s
operator 2 s
value 3 s
effect 4 s
tolerationSeconds 5 l p
=TopologySelectorLabelRequirement
key 1 s r a
values 2 *s r Latomic a
=TopologySelectorTerm
matchLabelExpressions 1 *.TopologySelectorLabelRequirement Latomic
=TopologySpreadConstraint
maxSkew 1 i r D0 a
topologyKey 2 s r a
whenUnsatisfiable 3 s r a
labelSelector 4 apimachinery.pkg.apis.meta.v1.LabelSelector p A
minDomains 5 i p
nodeAffinityPolicy 6 s p
nodeTaintsPolicy 7 s p
matchLabelKeys 8 *s Latomic
=TypedLocalObjectReference
apiGroup 1 s p a
kind 2 s r a
name 3 s r a
=TypedObjectReference
apiGroup 1 s p a
kind 2 s r a
name 3 s r a
namespace 4 s p
=Volume
name 1 s r a
volumeSource 2 .VolumeSource n
=VolumeDevice
name 1 s r a
devicePath 2 s r a
=VolumeMount
name 1 s r a
readOnly 2 b
recursiveReadOnly 7 s p
mountPath 3 s r a
subPath 4 s
mountPropagation 5 s p
subPathExpr 6 s
=VolumeMountStatus
name 1 s r a
mountPath 2 s r a
readOnly 3 b
recursiveReadOnly 4 s p
volumeStatus 5 .VolumeStatus p
=VolumeNodeAffinity
required 1 .NodeSelector p A
=VolumeProjection
secret 1 .SecretProjection p
downwardAPI 2 .DownwardAPIProjection p
configMap 3 .ConfigMapProjection p
serviceAccountToken 4 .ServiceAccountTokenProjection p
clusterTrustBundle 5 .ClusterTrustBundleProjection p
podCertificate 6 .PodCertificateProjection p
=VolumeResourceRequirements
limits 1 %apimachinery.pkg.api.resource.Quantity
requests 2 %apimachinery.pkg.api.resource.Quantity
=VolumeSource
hostPath 1 .HostPathVolumeSource p
emptyDir 2 .EmptyDirVolumeSource p
gcePersistentDisk 3 .GCEPersistentDiskVolumeSource p
awsElasticBlockStore 4 .AWSElasticBlockStoreVolumeSource p
gitRepo 5 .GitRepoVolumeSource p
secret 6 .SecretVolumeSource p
nfs 7 .NFSVolumeSource p
iscsi 8 .ISCSIVolumeSource p
glusterfs 9 .GlusterfsVolumeSource p
persistentVolumeClaim 10 .PersistentVolumeClaimVolumeSource p
rbd 11 .RBDVolumeSource p
flexVolume 12 .FlexVolumeSource p
cinder 13 .CinderVolumeSource p
cephfs 14 .CephFSVolumeSource p
flocker 15 .FlockerVolumeSource p
downwardAPI 16 .DownwardAPIVolumeSource p
fc 17 .FCVolumeSource p
azureFile 18 .AzureFileVolumeSource p
configMap 19 .ConfigMapVolumeSource p
vsphereVolume 20 .VsphereVirtualDiskVolumeSource p
quobyte 21 .QuobyteVolumeSource p
azureDisk 22 .AzureDiskVolumeSource p
photonPersistentDisk 23 .PhotonPersistentDiskVolumeSource p
projected 26 .ProjectedVolumeSource p
portworxVolume 24 .PortworxVolumeSource p
scaleIO 25 .ScaleIOVolumeSource p
storageos 27 .StorageOSVolumeSource p
csi 28 .CSIVolumeSource p
ephemeral 29 .EphemeralVolumeSource p
image 30 .ImageVolumeSource p
=VolumeStatus
image 1 .ImageVolumeStatus p
=VsphereVirtualDiskVolumeSource
volumePath 1 s r a
fsType 2 s
storagePolicyName 3 s
storagePolicyID 4 s
=WeightedPodAffinityTerm
weight 1 i r D0 a
podAffinityTerm 2 .PodAffinityTerm r a
=WindowsSecurityContextOptions
gmsaCredentialSpecName 1 s p
gmsaCredentialSpec 2 s p
runAsUserName 3 s p
hostProcess 4 b p
#api.discovery.v1
=Endpoint
addresses 1 *s r Lset a
conditions 2 .EndpointConditions
hostname 3 s p
targetRef 4 api.core.v1.ObjectReference p A
deprecatedTopology 5 %s
nodeName 6 s p
zone 7 s p
hints 8 .EndpointHints p
=EndpointConditions
ready 1 b p
serving 2 b p
terminating 3 b p
=EndpointHints
forZones 1 *.ForZone Latomic
forNodes 2 *.ForNode Latomic
=EndpointPort
name 1 s p
protocol 2 s p
port 3 i p
appProtocol 4 s p
!EndpointSlice
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
addressType 4 s r a
endpoints 2 *.Endpoint Latomic a
ports 3 *.EndpointPort Latomic a A
!EndpointSliceList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.EndpointSlice r a
=ForNode
name 1 s r a
=ForZone
name 1 s r a
#api.events.v1
!Event
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta a
eventTime 2 apimachinery.pkg.apis.meta.v1.MicroTime r a
series 3 .EventSeries p
reportingController 4 s
reportingInstance 5 s
action 6 s
reason 7 s
regarding 8 api.core.v1.ObjectReference A
related 9 api.core.v1.ObjectReference p A
note 10 s
type 11 s
deprecatedSource 12 api.core.v1.EventSource
deprecatedFirstTimestamp 13 apimachinery.pkg.apis.meta.v1.Time
deprecatedLastTimestamp 14 apimachinery.pkg.apis.meta.v1.Time
deprecatedCount 15 i
!EventList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Event r a
=EventSeries
count 1 i r D0 a
lastObservedTime 2 apimachinery.pkg.apis.meta.v1.MicroTime r a
#api.flowcontrol.v1
=ExemptPriorityLevelConfiguration
nominalConcurrencyShares 1 i p
lendablePercent 2 i p
=FlowDistinguisherMethod
type 1 s r a
!FlowSchema
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .FlowSchemaSpec
status 3 .FlowSchemaStatus
=FlowSchemaCondition
type 1 s
status 2 s
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
!FlowSchemaList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.FlowSchema r a
=FlowSchemaSpec
priorityLevelConfiguration 1 .PriorityLevelConfigurationReference r a
matchingPrecedence 2 i D0 a
distinguisherMethod 3 .FlowDistinguisherMethod p
rules 4 *.PolicyRulesWithSubjects Latomic
=FlowSchemaStatus
conditions 1 *.FlowSchemaCondition Lmap Ktype Pmerge Mtype
=GroupSubject
name 1 s r a
=LimitResponse
type 1 s r a
queuing 2 .QueuingConfiguration p
=LimitedPriorityLevelConfiguration
nominalConcurrencyShares 1 i p a
limitResponse 2 .LimitResponse
lendablePercent 3 i p
borrowingLimitPercent 4 i p
=NonResourcePolicyRule
verbs 1 *s r Lset a
nonResourceURLs 6 *s r Lset a
=PolicyRulesWithSubjects
subjects 1 *.Subject r Latomic a
resourceRules 2 *.ResourcePolicyRule Latomic
nonResourceRules 3 *.NonResourcePolicyRule Latomic
!PriorityLevelConfiguration
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PriorityLevelConfigurationSpec
status 3 .PriorityLevelConfigurationStatus
=PriorityLevelConfigurationCondition
type 1 s
status 2 s
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
!PriorityLevelConfigurationList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PriorityLevelConfiguration r a
=PriorityLevelConfigurationReference
name 1 s r a
=PriorityLevelConfigurationSpec
type 1 s r a
limited 2 .LimitedPriorityLevelConfiguration p
exempt 3 .ExemptPriorityLevelConfiguration p
=PriorityLevelConfigurationStatus
conditions 1 *.PriorityLevelConfigurationCondition Lmap Ktype Pmerge Mtype
=QueuingConfiguration
queues 1 i D0 a
handSize 2 i D0 a
queueLengthLimit 3 i D0 a
=ResourcePolicyRule
verbs 1 *s r Lset a
apiGroups 2 *s r Lset a
resources 3 *s r Lset a
clusterScope 4 b
namespaces 5 *s Lset a
=ServiceAccountSubject
namespace 1 s r a
name 2 s r a
=Subject
kind 1 s r a
user 2 .UserSubject p
group 3 .GroupSubject p
serviceAccount 4 .ServiceAccountSubject p
=UserSubject
name 1 s r a
#api.networking.v1
=HTTPIngressPath
path 1 s
pathType 3 s r p a
backend 2 .IngressBackend r a
=HTTPIngressRuleValue
paths 1 *.HTTPIngressPath r Latomic a
!IPAddress
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .IPAddressSpec r
!IPAddressList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.IPAddress r a
=IPAddressSpec
parentRef 1 .ParentReference r p
=IPBlock
cidr 1 s r a
except 2 *s Latomic
!Ingress
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .IngressSpec
status 3 .IngressStatus
=IngressBackend
service 4 .IngressServiceBackend p
resource 3 api.core.v1.TypedLocalObjectReference p A
!IngressClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .IngressClassSpec
!IngressClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.IngressClass r a
=IngressClassParametersReference
apiGroup 1 s p
kind 2 s r a
name 3 s r a
scope 4 s p a
namespace 5 s p
=IngressClassSpec
controller 1 s
parameters 2 .IngressClassParametersReference p
!IngressList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Ingress r a
=IngressLoadBalancerIngress
ip 1 s
hostname 2 s
ports 4 *.IngressPortStatus Latomic
=IngressLoadBalancerStatus
ingress 1 *.IngressLoadBalancerIngress Latomic
=IngressPortStatus
port 1 i r D0 a
protocol 2 s r a
error 3 s p
=IngressRule
host 1 s
ingressRuleValue 2 .IngressRuleValue n
=IngressRuleValue
http 1 .HTTPIngressRuleValue p
=IngressServiceBackend
name 1 s r a
port 2 .ServiceBackendPort A
=IngressSpec
ingressClassName 4 s p
defaultBackend 1 .IngressBackend p
tls 2 *.IngressTLS Latomic
rules 3 *.IngressRule Latomic
=IngressStatus
loadBalancer 1 .IngressLoadBalancerStatus
=IngressTLS
hosts 1 *s Latomic
secretName 2 s
!NetworkPolicy
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .NetworkPolicySpec
=NetworkPolicyEgressRule
ports 1 *.NetworkPolicyPort Latomic
to 2 *.NetworkPolicyPeer Latomic
=NetworkPolicyIngressRule
ports 1 *.NetworkPolicyPort Latomic
from 2 *.NetworkPolicyPeer Latomic
!NetworkPolicyList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.NetworkPolicy r a
=NetworkPolicyPeer
podSelector 1 apimachinery.pkg.apis.meta.v1.LabelSelector p A
namespaceSelector 2 apimachinery.pkg.apis.meta.v1.LabelSelector p A
ipBlock 3 .IPBlock p
=NetworkPolicyPort
protocol 1 s p
port 2 apimachinery.pkg.util.intstr.IntOrString p
endPort 3 i p
=NetworkPolicySpec
podSelector 1 apimachinery.pkg.apis.meta.v1.LabelSelector a A
ingress 2 *.NetworkPolicyIngressRule Latomic
egress 3 *.NetworkPolicyEgressRule Latomic
policyTypes 4 *s Latomic
=ParentReference
group 1 s
resource 2 s r
namespace 3 s
name 4 s r
=ServiceBackendPort
name 1 s
number 2 i
!ServiceCIDR
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ServiceCIDRSpec
status 3 .ServiceCIDRStatus
!ServiceCIDRList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ServiceCIDR r a
=ServiceCIDRSpec
cidrs 1 *s Latomic
=ServiceCIDRStatus
conditions 1 *apimachinery.pkg.apis.meta.v1.Condition Lmap Ktype Pmerge Mtype
#api.node.v1
=Overhead
podFixed 1 %apimachinery.pkg.api.resource.Quantity
!RuntimeClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
handler 2 s r a
overhead 3 .Overhead p
scheduling 4 .Scheduling p
!RuntimeClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.RuntimeClass r a
=Scheduling
nodeSelector 1 %s Tatomic
tolerations 2 *api.core.v1.Toleration Latomic
#api.policy.v1
!Eviction
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
deleteOptions 2 apimachinery.pkg.apis.meta.v1.DeleteOptions p
!PodDisruptionBudget
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PodDisruptionBudgetSpec
status 3 .PodDisruptionBudgetStatus
!PodDisruptionBudgetList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PodDisruptionBudget r a
=PodDisruptionBudgetSpec
minAvailable 1 apimachinery.pkg.util.intstr.IntOrString p
selector 2 apimachinery.pkg.apis.meta.v1.LabelSelector Preplace p A
maxUnavailable 3 apimachinery.pkg.util.intstr.IntOrString p
unhealthyPodEvictionPolicy 4 s p
=PodDisruptionBudgetStatus
observedGeneration 1 l
disruptedPods 2 %apimachinery.pkg.apis.meta.v1.Time
disruptionsAllowed 3 i D0 a
currentHealthy 4 i D0 a
desiredHealthy 5 i D0 a
expectedPods 6 i D0 a
conditions 7 *apimachinery.pkg.apis.meta.v1.Condition Lmap Ktype Pmerge Mtype
#api.rbac.v1
=AggregationRule
clusterRoleSelectors 1 *apimachinery.pkg.apis.meta.v1.LabelSelector Latomic A
!ClusterRole
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
rules 2 *.PolicyRule Latomic a
aggregationRule 3 .AggregationRule p
!ClusterRoleBinding
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
subjects 2 *.Subject Latomic A
roleRef 3 .RoleRef r a A
!ClusterRoleBindingList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ClusterRoleBinding r a
!ClusterRoleList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ClusterRole r a
=PolicyRule
verbs 1 *s r Latomic a
apiGroups 2 *s Latomic
resources 3 *s Latomic
resourceNames 4 *s Latomic
nonResourceURLs 5 *s Latomic
!Role
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
rules 2 *.PolicyRule Latomic a
!RoleBinding
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
subjects 2 *.Subject Latomic A
roleRef 3 .RoleRef r a A
!RoleBindingList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.RoleBinding r a
!RoleList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Role r a
=RoleRef
apiGroup 1 s a
kind 2 s r a
name 3 s r a
=Subject
kind 1 s r a
apiGroup 2 s
name 3 s r a
namespace 4 s
#api.resource.v1
=AllocatedDeviceStatus
driver 1 s r a
pool 2 s r a
device 3 s r a
shareID 7 s p
conditions 4 *apimachinery.pkg.apis.meta.v1.Condition Lmap Ktype a
data 5 apimachinery.pkg.runtime.RawExtension p
networkData 6 .NetworkDeviceData p
=AllocationResult
devices 1 .DeviceAllocationResult
nodeSelector 3 api.core.v1.NodeSelector p A
allocationTimestamp 5 apimachinery.pkg.apis.meta.v1.Time p
=CELDeviceSelector
expression 1 s r a
=CapacityRequestPolicy
default 1 apimachinery.pkg.api.resource.Quantity p a
validValues 3 *apimachinery.pkg.api.resource.Quantity Latomic
validRange 4 .CapacityRequestPolicyRange p
=CapacityRequestPolicyRange
min 1 apimachinery.pkg.api.resource.Quantity r p
max 2 apimachinery.pkg.api.resource.Quantity p
step 3 apimachinery.pkg.api.resource.Quantity p
=CapacityRequirements
requests 1 %apimachinery.pkg.api.resource.Quantity
=Counter
value 1 apimachinery.pkg.api.resource.Quantity r a
=CounterSet
name 1 s r a
counters 2 %.Counter r
=Device
name 1 s r a
attributes 2 %.DeviceAttribute
capacity 3 %.DeviceCapacity
consumesCounters 4 *.DeviceCounterConsumption Latomic
nodeName 5 s p
nodeSelector 6 api.core.v1.NodeSelector p A
allNodes 7 b p
taints 8 *.DeviceTaint Latomic
bindsToNode 9 b p
bindingConditions 10 *s Latomic
bindingFailureConditions 11 *s Latomic
allowMultipleAllocations 12 b p
nodeAllocatableResourceMappings 13 %.NodeAllocatableResourceMapping
=DeviceAllocationConfiguration
source 1 s r a
requests 2 *s Latomic
deviceConfiguration 3 .DeviceConfiguration n
=DeviceAllocationResult
results 1 *.DeviceRequestAllocationResult Latomic
config 2 *.DeviceAllocationConfiguration Latomic
=DeviceAttribute
int 2 l p
bool 3 b p
string 4 s p
version 5 s p
ints 6 *l Latomic
bools 7 *b Latomic
strings 8 *s Latomic
versions 9 *s Latomic
=DeviceCapacity
value 1 apimachinery.pkg.api.resource.Quantity r a
requestPolicy 2 .CapacityRequestPolicy p
=DeviceClaim
requests 1 *.DeviceRequest Latomic a
constraints 2 *.DeviceConstraint Latomic
config 3 *.DeviceClaimConfiguration Latomic
=DeviceClaimConfiguration
requests 1 *s Latomic
deviceConfiguration 2 .DeviceConfiguration n
!DeviceClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .DeviceClassSpec r a
=DeviceClassConfiguration
deviceConfiguration 1 .DeviceConfiguration n
!DeviceClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.DeviceClass r a
=DeviceClassSpec
selectors 1 *.DeviceSelector Latomic
config 2 *.DeviceClassConfiguration Latomic
extendedResourceName 4 s p
=DeviceConfiguration
opaque 1 .OpaqueDeviceConfiguration p
=DeviceConstraint
requests 1 *s Latomic
matchAttribute 2 s p
distinctAttribute 3 s p
=DeviceCounterConsumption
counterSet 1 s r a
counters 2 %.Counter r
=DeviceRequest
name 1 s r a
exactly 2 .ExactDeviceRequest p
firstAvailable 3 *.DeviceSubRequest Latomic
=DeviceRequestAllocationResult
request 1 s r a
driver 2 s r a
pool 3 s r a
device 4 s r a
adminAccess 5 b p
tolerations 6 *.DeviceToleration Latomic
bindingConditions 7 *s Latomic
bindingFailureConditions 8 *s Latomic
shareID 9 s p
consumedCapacity 10 %apimachinery.pkg.api.resource.Quantity
=DeviceSelector
cel 1 .CELDeviceSelector p
=DeviceSubRequest
name 1 s r a
deviceClassName 2 s r a
selectors 3 *.DeviceSelector Latomic
allocationMode 4 s
count 5 l
tolerations 6 *.DeviceToleration Latomic
capacity 7 .CapacityRequirements p
=DeviceTaint
key 1 s r a
value 2 s
effect 3 s r a
timeAdded 4 apimachinery.pkg.apis.meta.v1.Time p
=DeviceToleration
key 1 s
operator 2 s D"Equal"
value 3 s
effect 4 s
tolerationSeconds 5 l p
=ExactDeviceRequest
deviceClassName 1 s r a
selectors 2 *.DeviceSelector Latomic
allocationMode 3 s
count 4 l
adminAccess 5 b p
tolerations 6 *.DeviceToleration Latomic
capacity 7 .CapacityRequirements p
=NetworkDeviceData
interfaceName 1 s
ips 2 *s Latomic
hardwareAddress 3 s
=NodeAllocatableResourceMapping
capacityKey 1 s p
allocationMultiplier 2 apimachinery.pkg.api.resource.Quantity p
=OpaqueDeviceConfiguration
driver 1 s r a
parameters 2 apimachinery.pkg.runtime.RawExtension r a
!ResourceClaim
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ResourceClaimSpec r a
status 3 .ResourceClaimStatus
=ResourceClaimConsumerReference
apiGroup 1 s
resource 3 s r a
name 4 s r a
uid 5 s r a
!ResourceClaimList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ResourceClaim r a
=ResourceClaimSpec
devices 1 .DeviceClaim a
=ResourceClaimStatus
allocation 1 .AllocationResult p
reservedFor 2 *.ResourceClaimConsumerReference Lmap Kuid Pmerge Muid
devices 4 *.AllocatedDeviceStatus Lmap Kdriver,device,pool,shareID
!ResourceClaimTemplate
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ResourceClaimTemplateSpec r a
!ResourceClaimTemplateList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ResourceClaimTemplate r a
=ResourceClaimTemplateSpec
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ResourceClaimSpec r a
=ResourcePool
name 1 s r a
generation 2 l r D0 a
resourceSliceCount 3 l r D0 a
!ResourceSlice
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ResourceSliceSpec r a
!ResourceSliceList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ResourceSlice r a
=ResourceSliceSpec
driver 1 s r a
pool 2 .ResourcePool r a
nodeName 3 s p
nodeSelector 4 api.core.v1.NodeSelector p A
allNodes 5 b p
devices 6 *.Device Latomic
perDeviceNodeSelection 7 b p
sharedCounters 8 *.CounterSet Latomic
#api.scheduling.v1
!PriorityClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
value 2 i D0 a
globalDefault 3 b
description 4 s
preemptionPolicy 5 s p
!PriorityClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PriorityClass r a
#api.storage.v1
!CSIDriver
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .CSIDriverSpec r a
!CSIDriverList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CSIDriver r a
=CSIDriverSpec
attachRequired 1 b p
podInfoOnMount 2 b p
volumeLifecycleModes 3 *s Lset
storageCapacity 4 b p
fsGroupPolicy 5 s p
tokenRequests 6 *.TokenRequest Latomic
requiresRepublish 7 b p
seLinuxMount 8 b p
nodeAllocatableUpdatePeriodSeconds 9 l p
serviceAccountTokenInSecrets 10 b p
preventPodSchedulingIfMissing 11 b p
!CSINode
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .CSINodeSpec r a
=CSINodeDriver
name 1 s r a
nodeID 2 s r a
topologyKeys 3 *s Latomic a
allocatable 4 .VolumeNodeResources p
!CSINodeList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CSINode r a
=CSINodeSpec
drivers 1 *.CSINodeDriver r Lmap Kname Pmerge Mname a
!CSIStorageCapacity
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
nodeTopology 2 apimachinery.pkg.apis.meta.v1.LabelSelector p A
storageClassName 3 s r a
capacity 4 apimachinery.pkg.api.resource.Quantity p
maximumVolumeSize 5 apimachinery.pkg.api.resource.Quantity p
!CSIStorageCapacityList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CSIStorageCapacity r a
!StorageClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
provisioner 2 s r a
parameters 3 %s
reclaimPolicy 4 s p
mountOptions 5 *s Latomic
allowVolumeExpansion 6 b p
volumeBindingMode 7 s p
allowedTopologies 8 *api.core.v1.TopologySelectorTerm Latomic A
!StorageClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.StorageClass r a
=TokenRequest
audience 1 s r a
expirationSeconds 2 l p
!VolumeAttachment
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .VolumeAttachmentSpec r a
status 3 .VolumeAttachmentStatus
!VolumeAttachmentList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.VolumeAttachment r a
=VolumeAttachmentSource
persistentVolumeName 1 s p
inlineVolumeSpec 2 api.core.v1.PersistentVolumeSpec p
=VolumeAttachmentSpec
attacher 1 s r a
source 2 .VolumeAttachmentSource r a
nodeName 3 s r a
=VolumeAttachmentStatus
attached 1 b r Dfalse a
attachmentMetadata 2 %s
attachError 3 .VolumeError p
detachError 4 .VolumeError p
!VolumeAttributesClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
driverName 2 s r a
parameters 3 %s
!VolumeAttributesClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.VolumeAttributesClass r a
=VolumeError
time 1 apimachinery.pkg.apis.meta.v1.Time
message 2 s
errorCode 3 i p
=VolumeNodeResources
count 1 i p
#apiextensions_apiserver.pkg.apis.apiextensions.v1
=CustomResourceColumnDefinition
name 1 s r a
type 2 s r a
format 3 s
description 4 s
priority 5 i
jsonPath 6 s r a
=CustomResourceConversion
strategy 1 s r a
webhook 2 .WebhookConversion p
!CustomResourceDefinition
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .CustomResourceDefinitionSpec r a
status 3 .CustomResourceDefinitionStatus
=CustomResourceDefinitionCondition
type 1 s r a
status 2 s r a
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
observedGeneration 6 l
!CustomResourceDefinitionList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CustomResourceDefinition r a
=CustomResourceDefinitionNames
plural 1 s r a
singular 2 s
shortNames 3 *s Latomic
kind 4 s r a
listKind 5 s
categories 6 *s Latomic
=CustomResourceDefinitionSpec
group 1 s r a
names 3 .CustomResourceDefinitionNames r a
scope 4 s r a
versions 7 *.CustomResourceDefinitionVersion r Latomic a
conversion 9 .CustomResourceConversion p
preserveUnknownFields 10 b
=CustomResourceDefinitionStatus
conditions 1 *.CustomResourceDefinitionCondition Lmap Ktype a
acceptedNames 2 .CustomResourceDefinitionNames a
storedVersions 3 *s Latomic a
observedGeneration 4 l
=CustomResourceDefinitionVersion
name 1 s r a
served 2 b r Dfalse a
storage 3 b r Dfalse a
deprecated 7 b
deprecationWarning 8 s p
schema 4 .CustomResourceValidation p
subresources 5 .CustomResourceSubresources p
additionalPrinterColumns 6 *.CustomResourceColumnDefinition Latomic
selectableFields 9 *.SelectableField Latomic
=CustomResourceSubresourceScale
specReplicasPath 1 s r a
statusReplicasPath 2 s r a
labelSelectorPath 3 s p
=CustomResourceSubresourceStatus
=CustomResourceSubresources
status 1 .CustomResourceSubresourceStatus p
scale 2 .CustomResourceSubresourceScale p
=CustomResourceValidation
openAPIV3Schema 1 .JSONSchemaProps p
=ExternalDocumentation
description 1 s
url 2 s
=JSON
raw 1 y a
=JSONSchemaProps
id 1 s
$schema 2 s
$ref 3 s p
description 4 s
type 5 s
format 6 s
title 7 s
default 8 .JSON p
maximum 9 d p
exclusiveMaximum 10 b
minimum 11 d p
exclusiveMinimum 12 b
maxLength 13 l p
minLength 14 l p
pattern 15 s
maxItems 16 l p
minItems 17 l p
uniqueItems 18 b
multipleOf 19 d p
enum 20 *.JSON Latomic
maxProperties 21 l p
minProperties 22 l p
required 23 *s Latomic
items 24 .JSONSchemaPropsOrArray p
allOf 25 *.JSONSchemaProps Latomic
oneOf 26 *.JSONSchemaProps Latomic
anyOf 27 *.JSONSchemaProps Latomic
not 28 .JSONSchemaProps p
properties 29 %.JSONSchemaProps
additionalProperties 30 .JSONSchemaPropsOrBool p
patternProperties 31 %.JSONSchemaProps
dependencies 32 %.JSONSchemaPropsOrStringArray
additionalItems 33 .JSONSchemaPropsOrBool p
definitions 34 %.JSONSchemaProps
externalDocs 35 .ExternalDocumentation p
example 36 .JSON p
nullable 37 b
x-kubernetes-preserve-unknown-fields 38 b p
x-kubernetes-embedded-resource 39 b
x-kubernetes-int-or-string 40 b
x-kubernetes-list-map-keys 41 *s
x-kubernetes-list-type 42 s p
x-kubernetes-map-type 43 s p
x-kubernetes-validations 44 *.ValidationRule
=JSONSchemaPropsOrArray
schema 1 .JSONSchemaProps
jSONSchemas 2 *.JSONSchemaProps
=JSONSchemaPropsOrBool
allows 1 b
schema 2 .JSONSchemaProps
=JSONSchemaPropsOrStringArray
schema 1 .JSONSchemaProps
property 2 *s
=SelectableField
jsonPath 1 s r a
=ServiceReference
namespace 1 s r a
name 2 s r a
path 3 s p
port 4 i p
=ValidationRule
rule 1 s r a
message 2 s
messageExpression 3 s
reason 4 s p
fieldPath 5 s
optionalOldSelf 6 b p
=WebhookClientConfig
url 3 s p
service 1 .ServiceReference p
caBundle 2 y
=WebhookConversion
clientConfig 2 .WebhookClientConfig p
conversionReviewVersions 3 *s r Latomic a
#apimachinery.pkg.api.resource
=Quantity
string 1 s
#apimachinery.pkg.apis.meta.v1
=Condition
type 1 s r a
status 2 s r a
observedGeneration 3 l
lastTransitionTime 4 .Time r a
reason 5 s r a
message 6 s r a
=CreateOptions
dryRun 1 *s
fieldManager 3 s
fieldValidation 4 s
!DeleteOptions
gracePeriodSeconds 1 l p
preconditions 2 .Preconditions p
orphanDependents 3 b p
propagationPolicy 4 s p
dryRun 5 *s Latomic
ignoreStoreReadErrorWithClusterBreakingPotential 6 b p
=FieldSelectorRequirement
key 1 s r a
operator 2 s r a
values 3 *s Latomic
=FieldsV1
Raw 1 y
=LabelSelector
matchLabels 1 %s
matchExpressions 2 *.LabelSelectorRequirement Latomic
=LabelSelectorRequirement
key 1 s r a
operator 2 s r a
values 3 *s Latomic
=ListMeta
selfLink 1 s
resourceVersion 2 s
continue 3 s
remainingItemCount 4 l p
shardInfo 5 .ShardInfo p
=ListOptions
labelSelector 1 s
fieldSelector 2 s
watch 3 b
allowWatchBookmarks 9 b
resourceVersion 4 s
resourceVersionMatch 10 s
timeoutSeconds 5 l p
limit 7 l
continue 8 s
sendInitialEvents 11 b p
shardSelector 15 s
=ManagedFieldsEntry
manager 1 s
operation 2 s
apiVersion 3 s
time 4 .Time p
fieldsType 6 s
fieldsV1 7 .FieldsV1 p
subresource 8 s
=MicroTime
seconds 1 l
nanos 2 i
=ObjectMeta
name 1 s
generateName 2 s
namespace 3 s
selfLink 4 s
uid 5 s
resourceVersion 6 s
generation 7 l
creationTimestamp 8 .Time
deletionTimestamp 9 .Time p
deletionGracePeriodSeconds 10 l p
labels 11 %s
annotations 12 %s
ownerReferences 13 *.OwnerReference Lmap Kuid Pmerge Muid A
finalizers 14 *s Lset Pmerge
managedFields 17 *.ManagedFieldsEntry Latomic
=OwnerReference
apiVersion 5 s r a
kind 1 s r a
name 3 s r a
uid 4 s r a
controller 6 b p
blockOwnerDeletion 7 b p
=PartialObjectMetadata
metadata 1 .ObjectMeta
=PartialObjectMetadataList
metadata 1 .ListMeta
items 2 *.PartialObjectMetadata a
=PatchOptions
dryRun 1 *s
force 2 b p
fieldManager 3 s
fieldValidation 4 s
=Preconditions
uid 1 s p
resourceVersion 2 s p
=ShardInfo
selector 1 s r a
!Status
metadata 1 .ListMeta
status 2 s
message 3 s
reason 4 s
details 5 .StatusDetails p
code 6 i
=StatusCause
reason 1 s
message 2 s
field 3 s
=StatusDetails
name 1 s
group 2 s
kind 3 s
uid 6 s
causes 4 *.StatusCause Latomic
retryAfterSeconds 5 i
=Time
seconds 1 l
nanos 2 i
=UpdateOptions
dryRun 1 *s
fieldManager 2 s
fieldValidation 3 s
!WatchEvent
type 1 s r
object 2 apimachinery.pkg.runtime.RawExtension r
#apimachinery.pkg.runtime
=RawExtension
raw 1 y a
#apimachinery.pkg.util.intstr
=IntOrString
type 1 l
intVal 2 i
strVal 3 s
#kube_aggregator.pkg.apis.apiregistration.v1
!APIService
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .APIServiceSpec
status 3 .APIServiceStatus
=APIServiceCondition
type 1 s r a
status 2 s r a
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
!APIServiceList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.APIService r a
=APIServiceSpec
service 1 .ServiceReference p
group 2 s
version 3 s
insecureSkipTLSVerify 4 b
caBundle 5 y Latomic
groupPriorityMinimum 7 i r D0 a
versionPriority 8 i r D0 a
=APIServiceStatus
conditions 1 *.APIServiceCondition Lmap Ktype Pmerge Mtype
=ServiceReference
namespace 1 s
name 2 s
port 3 i p
"""#
