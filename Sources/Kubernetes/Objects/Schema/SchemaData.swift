// Made by tools/make-schema. Do not edit.
// swift-format-ignore-file

/// Fields of API messages, packed; see `SchemaParser`.
let schemaData: StaticString = #"""
#api.apps.v1
=ControllerRevision
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
data 2 apimachinery.pkg.runtime.RawExtension
revision 3 l r D0
=ControllerRevisionList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ControllerRevision r
=DaemonSet
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .DaemonSetSpec
status 3 .DaemonSetStatus
=DaemonSetCondition
type 1 s r
status 2 s r
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
=DaemonSetList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.DaemonSet r
=DaemonSetSpec
selector 1 apimachinery.pkg.apis.meta.v1.LabelSelector r
template 2 api.core.v1.PodTemplateSpec r
updateStrategy 3 .DaemonSetUpdateStrategy
minReadySeconds 4 i
revisionHistoryLimit 6 i p
=DaemonSetStatus
currentNumberScheduled 1 i r D0
numberMisscheduled 2 i r D0
desiredNumberScheduled 3 i r D0
numberReady 4 i r D0
observedGeneration 5 l
updatedNumberScheduled 6 i
numberAvailable 7 i
numberUnavailable 8 i
collisionCount 9 i p
conditions 10 *.DaemonSetCondition Lmap Ktype Pmerge Mtype
=DaemonSetUpdateStrategy
type 1 s
rollingUpdate 2 .RollingUpdateDaemonSet
=Deployment
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .DeploymentSpec
status 3 .DeploymentStatus
=DeploymentCondition
type 1 s r
status 2 s r
lastUpdateTime 6 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 7 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
=DeploymentList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Deployment r
=DeploymentSpec
replicas 1 i p
selector 2 apimachinery.pkg.apis.meta.v1.LabelSelector r
template 3 api.core.v1.PodTemplateSpec r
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
rollingUpdate 2 .RollingUpdateDeployment
=ReplicaSet
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ReplicaSetSpec
status 3 .ReplicaSetStatus
=ReplicaSetCondition
type 1 s r
status 2 s r
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
=ReplicaSetList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ReplicaSet r
=ReplicaSetSpec
replicas 1 i p
minReadySeconds 4 i
selector 2 apimachinery.pkg.apis.meta.v1.LabelSelector r
template 3 api.core.v1.PodTemplateSpec
=ReplicaSetStatus
replicas 1 i r D0
fullyLabeledReplicas 2 i
readyReplicas 4 i
availableReplicas 5 i
terminatingReplicas 7 i p
observedGeneration 3 l
conditions 6 *.ReplicaSetCondition Lmap Ktype Pmerge Mtype
=RollingUpdateDaemonSet
maxUnavailable 1 apimachinery.pkg.util.intstr.IntOrString
maxSurge 2 apimachinery.pkg.util.intstr.IntOrString
=RollingUpdateDeployment
maxUnavailable 1 apimachinery.pkg.util.intstr.IntOrString
maxSurge 2 apimachinery.pkg.util.intstr.IntOrString
=RollingUpdateStatefulSetStrategy
partition 1 i p
maxUnavailable 2 apimachinery.pkg.util.intstr.IntOrString
=StatefulSet
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .StatefulSetSpec
status 3 .StatefulSetStatus
=StatefulSetCondition
type 1 s r
status 2 s r
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
=StatefulSetList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.StatefulSet r
=StatefulSetOrdinals
start 1 i D0
=StatefulSetPersistentVolumeClaimRetentionPolicy
whenDeleted 1 s
whenScaled 2 s
=StatefulSetSpec
replicas 1 i p
selector 2 apimachinery.pkg.apis.meta.v1.LabelSelector r
template 3 api.core.v1.PodTemplateSpec r
volumeClaimTemplates 4 *api.core.v1.PersistentVolumeClaim Latomic
serviceName 5 s
podManagementPolicy 6 s
updateStrategy 7 .StatefulSetUpdateStrategy
revisionHistoryLimit 8 i p
minReadySeconds 9 i
persistentVolumeClaimRetentionPolicy 10 .StatefulSetPersistentVolumeClaimRetentionPolicy
ordinals 11 .StatefulSetOrdinals
=StatefulSetStatus
observedGeneration 1 l
replicas 2 i r D0
readyReplicas 3 i
currentReplicas 4 i
updatedReplicas 5 i
currentRevision 6 s
updateRevision 7 s
collisionCount 9 i p
conditions 10 *.StatefulSetCondition Lmap Ktype Pmerge Mtype
availableReplicas 11 i D0
=StatefulSetUpdateStrategy
type 1 s
rollingUpdate 2 .RollingUpdateStatefulSetStrategy
#api.authentication.v1
=BoundObjectReference
kind 1 s
apiVersion 2 s
name 3 s
uid 4 s
=ExtraValue
items 1 *s
=SelfSubjectReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
status 2 .SelfSubjectReviewStatus
=SelfSubjectReviewStatus
userInfo 1 .UserInfo
=TokenRequest
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .TokenRequestSpec
status 3 .TokenRequestStatus
=TokenRequestSpec
audiences 1 *s Latomic
expirationSeconds 4 l p
boundObjectRef 3 .BoundObjectReference
=TokenRequestStatus
token 1 s
expirationTimestamp 2 apimachinery.pkg.apis.meta.v1.Time
=TokenReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .TokenReviewSpec r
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
=LocalSubjectAccessReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .SubjectAccessReviewSpec r
status 3 .SubjectAccessReviewStatus
=NonResourceAttributes
path 1 s
verb 2 s
=NonResourceRule
verbs 1 *s r Latomic
nonResourceURLs 2 *s Latomic
=ResourceAttributes
namespace 1 s
verb 2 s
group 3 s
version 4 s
resource 5 s
subresource 6 s
name 7 s
fieldSelector 8 .FieldSelectorAttributes
labelSelector 9 .LabelSelectorAttributes
=ResourceRule
verbs 1 *s r Latomic
apiGroups 2 *s Latomic
resources 3 *s Latomic
resourceNames 4 *s Latomic
=SelfSubjectAccessReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .SelfSubjectAccessReviewSpec r
status 3 .SubjectAccessReviewStatus
=SelfSubjectAccessReviewSpec
resourceAttributes 1 .ResourceAttributes
nonResourceAttributes 2 .NonResourceAttributes
=SelfSubjectRulesReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .SelfSubjectRulesReviewSpec r
status 3 .SubjectRulesReviewStatus
=SelfSubjectRulesReviewSpec
namespace 1 s
=SubjectAccessReview
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .SubjectAccessReviewSpec r
status 3 .SubjectAccessReviewStatus
=SubjectAccessReviewSpec
resourceAttributes 1 .ResourceAttributes
nonResourceAttributes 2 .NonResourceAttributes
user 3 s
groups 4 *s Latomic
extra 5 %.ExtraValue
uid 6 s
=SubjectAccessReviewStatus
allowed 1 b r Dfalse
denied 4 b
reason 2 s
evaluationError 3 s
=SubjectRulesReviewStatus
resourceRules 1 *.ResourceRule r Latomic
nonResourceRules 2 *.NonResourceRule r Latomic
incomplete 3 b r Dfalse
evaluationError 4 s
#api.autoscaling.v1
=CrossVersionObjectReference
kind 1 s r
name 2 s r
apiVersion 3 s
=HorizontalPodAutoscaler
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .HorizontalPodAutoscalerSpec r
status 3 .HorizontalPodAutoscalerStatus
=HorizontalPodAutoscalerList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.HorizontalPodAutoscaler r
=HorizontalPodAutoscalerSpec
scaleTargetRef 1 .CrossVersionObjectReference r
minReplicas 2 i p
maxReplicas 3 i r D0
targetCPUUtilizationPercentage 4 i p
=HorizontalPodAutoscalerStatus
observedGeneration 1 l p
lastScaleTime 2 apimachinery.pkg.apis.meta.v1.Time
currentReplicas 3 i r D0
desiredReplicas 4 i r D0
currentCPUUtilizationPercentage 5 i p
=Scale
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ScaleSpec
status 3 .ScaleStatus
=ScaleSpec
replicas 1 i D0
=ScaleStatus
replicas 1 i r D0
selector 2 s
#api.autoscaling.v2
=ContainerResourceMetricSource
name 1 s r
target 2 .MetricTarget r
container 3 s r
=ContainerResourceMetricStatus
name 1 s r
current 2 .MetricValueStatus r
container 3 s r
=CrossVersionObjectReference
kind 1 s r
name 2 s r
apiVersion 3 s
=ExternalMetricSource
metric 1 .MetricIdentifier r
target 2 .MetricTarget r
=ExternalMetricStatus
metric 1 .MetricIdentifier r
current 2 .MetricValueStatus r
=HPAScalingPolicy
type 1 s r
value 2 i r D0
periodSeconds 3 i r D0
=HPAScalingRules
stabilizationWindowSeconds 3 i p
selectPolicy 1 s p
policies 2 *.HPAScalingPolicy Latomic
tolerance 4 apimachinery.pkg.api.resource.Quantity
=HorizontalPodAutoscaler
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .HorizontalPodAutoscalerSpec r
status 3 .HorizontalPodAutoscalerStatus
=HorizontalPodAutoscalerBehavior
scaleUp 1 .HPAScalingRules
scaleDown 2 .HPAScalingRules
=HorizontalPodAutoscalerCondition
type 1 s r
status 2 s r
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
=HorizontalPodAutoscalerList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.HorizontalPodAutoscaler r
=HorizontalPodAutoscalerSpec
scaleTargetRef 1 .CrossVersionObjectReference r
minReplicas 2 i p
maxReplicas 3 i r D0
metrics 4 *.MetricSpec Latomic
behavior 5 .HorizontalPodAutoscalerBehavior
=HorizontalPodAutoscalerStatus
observedGeneration 1 l p
lastScaleTime 2 apimachinery.pkg.apis.meta.v1.Time
currentReplicas 3 i
desiredReplicas 4 i r D0
currentMetrics 5 *.MetricStatus Latomic
conditions 6 *.HorizontalPodAutoscalerCondition Lmap Ktype Pmerge Mtype
=MetricIdentifier
name 1 s r
selector 2 apimachinery.pkg.apis.meta.v1.LabelSelector
=MetricSpec
type 1 s r
object 2 .ObjectMetricSource
pods 3 .PodsMetricSource
resource 4 .ResourceMetricSource
containerResource 7 .ContainerResourceMetricSource
external 5 .ExternalMetricSource
=MetricStatus
type 1 s r
object 2 .ObjectMetricStatus
pods 3 .PodsMetricStatus
resource 4 .ResourceMetricStatus
containerResource 7 .ContainerResourceMetricStatus
external 5 .ExternalMetricStatus
=MetricTarget
type 1 s r
value 2 apimachinery.pkg.api.resource.Quantity
averageValue 3 apimachinery.pkg.api.resource.Quantity
averageUtilization 4 i p
=MetricValueStatus
value 1 apimachinery.pkg.api.resource.Quantity
averageValue 2 apimachinery.pkg.api.resource.Quantity
averageUtilization 3 i p
=ObjectMetricSource
describedObject 1 .CrossVersionObjectReference r
target 2 .MetricTarget r
metric 3 .MetricIdentifier r
=ObjectMetricStatus
metric 1 .MetricIdentifier r
current 2 .MetricValueStatus r
describedObject 3 .CrossVersionObjectReference r
=PodsMetricSource
metric 1 .MetricIdentifier r
target 2 .MetricTarget r
=PodsMetricStatus
metric 1 .MetricIdentifier r
current 2 .MetricValueStatus r
=ResourceMetricSource
name 1 s r
target 2 .MetricTarget r
=ResourceMetricStatus
name 1 s r
current 2 .MetricValueStatus r
#api.batch.v1
=CronJob
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .CronJobSpec r
status 3 .CronJobStatus
=CronJobList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CronJob r
=CronJobSpec
schedule 1 s r
timeZone 8 s p
startingDeadlineSeconds 2 l p
concurrencyPolicy 3 s
suspend 4 b p
jobTemplate 5 .JobTemplateSpec r
successfulJobsHistoryLimit 6 i p
failedJobsHistoryLimit 7 i p
=CronJobStatus
active 1 *api.core.v1.ObjectReference Latomic
lastScheduleTime 4 apimachinery.pkg.apis.meta.v1.Time
lastSuccessfulTime 5 apimachinery.pkg.apis.meta.v1.Time
=Job
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .JobSpec
status 3 .JobStatus
=JobCondition
type 1 s r
status 2 s r
lastProbeTime 3 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time
reason 5 s
message 6 s
=JobList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Job r
=JobSpec
parallelism 1 i p
completions 2 i p
activeDeadlineSeconds 3 l p
podFailurePolicy 11 .PodFailurePolicy
successPolicy 16 .SuccessPolicy
backoffLimit 7 i p
backoffLimitPerIndex 12 i p
maxFailedIndexes 13 i p
selector 4 apimachinery.pkg.apis.meta.v1.LabelSelector
manualSelector 5 b p
template 6 api.core.v1.PodTemplateSpec r
ttlSecondsAfterFinished 8 i p
completionMode 9 s p
suspend 10 b p
podReplacementPolicy 14 s p
managedBy 15 s p
=JobStatus
conditions 1 *.JobCondition Latomic Pmerge Mtype
startTime 2 apimachinery.pkg.apis.meta.v1.Time
completionTime 3 apimachinery.pkg.apis.meta.v1.Time
active 4 i
succeeded 5 i
failed 6 i
terminating 11 i p
completedIndexes 7 s
failedIndexes 10 s p
uncountedTerminatedPods 8 .UncountedTerminatedPods
ready 9 i p
=JobTemplateSpec
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .JobSpec
=PodFailurePolicy
rules 1 *.PodFailurePolicyRule r Latomic
=PodFailurePolicyOnExitCodesRequirement
containerName 1 s p
operator 2 s r
values 3 *i r Lset
=PodFailurePolicyOnPodConditionsPattern
type 1 s r
status 2 s
=PodFailurePolicyRule
action 1 s r
onExitCodes 2 .PodFailurePolicyOnExitCodesRequirement
onPodConditions 3 *.PodFailurePolicyOnPodConditionsPattern Latomic
=SuccessPolicy
rules 1 *.SuccessPolicyRule r Latomic
=SuccessPolicyRule
succeededIndexes 1 s p
succeededCount 2 i p
=UncountedTerminatedPods
succeeded 1 *s Lset
failed 2 *s Lset
#api.certificates.v1
=CertificateSigningRequest
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .CertificateSigningRequestSpec r
status 3 .CertificateSigningRequestStatus
=CertificateSigningRequestCondition
type 1 s r
status 6 s r
reason 2 s
message 3 s
lastUpdateTime 4 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 5 apimachinery.pkg.apis.meta.v1.Time
=CertificateSigningRequestList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CertificateSigningRequest r
=CertificateSigningRequestSpec
request 1 y r
signerName 7 s r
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
=Lease
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .LeaseSpec
=LeaseList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Lease r
=LeaseSpec
holderIdentity 1 s p
leaseDurationSeconds 2 i p
acquireTime 3 apimachinery.pkg.apis.meta.v1.MicroTime
renewTime 4 apimachinery.pkg.apis.meta.v1.MicroTime
leaseTransitions 5 i p
strategy 6 s p
preferredHolder 7 s p
#api.core.v1
=AWSElasticBlockStoreVolumeSource
volumeID 1 s r
fsType 2 s
partition 3 i
readOnly 4 b
=Affinity
nodeAffinity 1 .NodeAffinity
podAffinity 2 .PodAffinity
podAntiAffinity 3 .PodAntiAffinity
=AppArmorProfile
type 1 s r
localhostProfile 2 s p
=AttachedVolume
name 1 s r
devicePath 2 s r
=AzureDiskVolumeSource
diskName 1 s r
diskURI 2 s r
cachingMode 3 s p D"ReadWrite"
fsType 4 s p D"ext4"
readOnly 5 b p Dfalse
kind 6 s p D"Shared"
=AzureFilePersistentVolumeSource
secretName 1 s r
shareName 2 s r
readOnly 3 b
secretNamespace 4 s p
=AzureFileVolumeSource
secretName 1 s r
shareName 2 s r
readOnly 3 b
=Binding
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
target 2 .ObjectReference r
=CSIPersistentVolumeSource
driver 1 s r
volumeHandle 2 s r
readOnly 3 b
fsType 4 s
volumeAttributes 5 %s
controllerPublishSecretRef 6 .SecretReference
nodeStageSecretRef 7 .SecretReference
nodePublishSecretRef 8 .SecretReference
controllerExpandSecretRef 9 .SecretReference
nodeExpandSecretRef 10 .SecretReference
=CSIVolumeSource
driver 1 s r
readOnly 2 b p
fsType 3 s p
volumeAttributes 4 %s
nodePublishSecretRef 5 .LocalObjectReference
=Capabilities
add 1 *s Latomic
drop 2 *s Latomic
=CephFSPersistentVolumeSource
monitors 1 *s r Latomic
path 2 s
user 3 s
secretFile 4 s
secretRef 5 .SecretReference
readOnly 6 b
=CephFSVolumeSource
monitors 1 *s r Latomic
path 2 s
user 3 s
secretFile 4 s
secretRef 5 .LocalObjectReference
readOnly 6 b
=CinderPersistentVolumeSource
volumeID 1 s r
fsType 2 s
readOnly 3 b
secretRef 4 .SecretReference
=CinderVolumeSource
volumeID 1 s r
fsType 2 s
readOnly 3 b
secretRef 4 .LocalObjectReference
=ClientIPConfig
timeoutSeconds 1 i p
=ClusterTrustBundleProjection
name 1 s p
signerName 2 s p
labelSelector 3 apimachinery.pkg.apis.meta.v1.LabelSelector
optional 5 b p
path 4 s r
=ComponentCondition
type 1 s r
status 2 s r
message 3 s
error 4 s
=ComponentStatus
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
conditions 2 *.ComponentCondition Lmap Ktype Pmerge Mtype
=ComponentStatusList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ComponentStatus r
=ConfigMap
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
immutable 4 b p
data 2 %s
binaryData 3 %y
=ConfigMapEnvSource
localObjectReference 1 .LocalObjectReference n
optional 2 b p
=ConfigMapKeySelector
localObjectReference 1 .LocalObjectReference n
key 2 s r
optional 3 b p
=ConfigMapList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ConfigMap r
=ConfigMapNodeConfigSource
namespace 1 s r
name 2 s r
uid 3 s
resourceVersion 4 s
kubeletConfigKey 5 s r
=ConfigMapProjection
localObjectReference 1 .LocalObjectReference n
items 2 *.KeyToPath Latomic
optional 4 b p
=ConfigMapVolumeSource
localObjectReference 1 .LocalObjectReference n
items 2 *.KeyToPath Latomic
defaultMode 3 i p
optional 4 b p
=Container
name 1 s r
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
livenessProbe 10 .Probe
readinessProbe 11 .Probe
startupProbe 22 .Probe
lifecycle 12 .Lifecycle
terminationMessagePath 13 s
terminationMessagePolicy 20 s
imagePullPolicy 14 s
securityContext 15 .SecurityContext
stdin 16 b
stdinOnce 17 b
tty 18 b
=ContainerExtendedResourceRequest
containerName 1 s r
resourceName 2 s r
requestName 3 s r
=ContainerImage
names 1 *s Latomic
sizeBytes 2 l
=ContainerPort
name 1 s
hostPort 2 i
containerPort 3 i r D0
protocol 4 s D"TCP"
hostIP 5 s
=ContainerResizePolicy
resourceName 1 s r
restartPolicy 2 s r
=ContainerRestartRule
action 1 s r
exitCodes 2 .ContainerRestartRuleOnExitCodes
=ContainerRestartRuleOnExitCodes
operator 1 s r
values 2 *i Lset
=ContainerState
waiting 1 .ContainerStateWaiting
running 2 .ContainerStateRunning
terminated 3 .ContainerStateTerminated
=ContainerStateRunning
startedAt 1 apimachinery.pkg.apis.meta.v1.Time
=ContainerStateTerminated
exitCode 1 i r D0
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
name 1 s r
state 2 .ContainerState
lastState 3 .ContainerState
ready 4 b r Dfalse
restartCount 5 i r D0
image 6 s r
imageID 7 s r
containerID 8 s
started 9 b p
allocatedResources 10 %apimachinery.pkg.api.resource.Quantity
resources 11 .ResourceRequirements
volumeMounts 12 *.VolumeMountStatus Lmap KmountPath Pmerge MmountPath
user 13 .ContainerUser
allocatedResourcesStatus 14 *.ResourceStatus Lmap Kname Pmerge Mname
stopSignal 15 s p
=ContainerUser
linux 1 .LinuxContainerUser
=DaemonEndpoint
Port 1 i r D0
=DownwardAPIProjection
items 1 *.DownwardAPIVolumeFile Latomic
=DownwardAPIVolumeFile
path 1 s r
fieldRef 2 .ObjectFieldSelector
resourceFieldRef 3 .ResourceFieldSelector
mode 4 i p
=DownwardAPIVolumeSource
items 1 *.DownwardAPIVolumeFile Latomic
defaultMode 2 i p
=EmptyDirVolumeSource
medium 1 s
sizeLimit 2 apimachinery.pkg.api.resource.Quantity
=EndpointAddress
ip 1 s r
hostname 3 s
nodeName 4 s p
targetRef 2 .ObjectReference
=EndpointPort
name 1 s
port 2 i r D0
protocol 3 s
appProtocol 4 s p
=EndpointSubset
addresses 1 *.EndpointAddress Latomic
notReadyAddresses 2 *.EndpointAddress Latomic
ports 3 *.EndpointPort Latomic
=Endpoints
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
subsets 2 *.EndpointSubset Latomic
=EndpointsList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Endpoints r
=EnvFromSource
prefix 1 s
configMapRef 2 .ConfigMapEnvSource
secretRef 3 .SecretEnvSource
=EnvVar
name 1 s r
value 2 s
valueFrom 3 .EnvVarSource
=EnvVarSource
fieldRef 1 .ObjectFieldSelector
resourceFieldRef 2 .ResourceFieldSelector
configMapKeyRef 3 .ConfigMapKeySelector
secretKeyRef 4 .SecretKeySelector
fileKeyRef 5 .FileKeySelector
=EphemeralContainer
ephemeralContainerCommon 1 .EphemeralContainerCommon n
targetContainerName 2 s
=EphemeralContainerCommon
name 1 s
image 2 s
command 3 *s
args 4 *s
workingDir 5 s
ports 6 *.ContainerPort
envFrom 19 *.EnvFromSource
env 7 *.EnvVar
resources 8 .ResourceRequirements
resizePolicy 23 *.ContainerResizePolicy
restartPolicy 24 s p
restartPolicyRules 25 *.ContainerRestartRule
volumeMounts 9 *.VolumeMount
volumeDevices 21 *.VolumeDevice
livenessProbe 10 .Probe
readinessProbe 11 .Probe
startupProbe 22 .Probe
lifecycle 12 .Lifecycle
terminationMessagePath 13 s
terminationMessagePolicy 20 s
imagePullPolicy 14 s
securityContext 15 .SecurityContext
stdin 16 b
stdinOnce 17 b
tty 18 b
=EphemeralVolumeSource
volumeClaimTemplate 1 .PersistentVolumeClaimTemplate
=Event
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta r
involvedObject 2 .ObjectReference r
reason 3 s
message 4 s
source 5 .EventSource
firstTimestamp 6 apimachinery.pkg.apis.meta.v1.Time
lastTimestamp 7 apimachinery.pkg.apis.meta.v1.Time
count 8 i
type 9 s
eventTime 10 apimachinery.pkg.apis.meta.v1.MicroTime
series 11 .EventSeries
action 12 s
related 13 .ObjectReference
reportingComponent 14 s
reportingInstance 15 s
=EventList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Event r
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
volumeName 1 s r
path 2 s r
key 3 s r
optional 4 b p Dfalse
=FlexPersistentVolumeSource
driver 1 s r
fsType 2 s
secretRef 3 .SecretReference
readOnly 4 b
options 5 %s
=FlexVolumeSource
driver 1 s r
fsType 2 s
secretRef 3 .LocalObjectReference
readOnly 4 b
options 5 %s
=FlockerVolumeSource
datasetName 1 s
datasetUUID 2 s
=GCEPersistentDiskVolumeSource
pdName 1 s r
fsType 2 s
partition 3 i
readOnly 4 b
=GRPCAction
port 1 i r D0
service 2 s p
=GitRepoVolumeSource
repository 1 s r
revision 2 s
directory 3 s
=GlusterfsPersistentVolumeSource
endpoints 1 s r
path 2 s r
readOnly 3 b
endpointsNamespace 4 s p
=GlusterfsVolumeSource
endpoints 1 s r
path 2 s r
readOnly 3 b
=HTTPGetAction
path 1 s
port 2 apimachinery.pkg.util.intstr.IntOrString r
host 3 s
scheme 4 s
httpHeaders 5 *.HTTPHeader Latomic
=HTTPHeader
name 1 s r
value 2 s r
=HostAlias
ip 1 s r
hostnames 2 *s Latomic
=HostIP
ip 1 s r
=HostPathVolumeSource
path 1 s r
type 2 s p
=ISCSIPersistentVolumeSource
targetPortal 1 s r
iqn 2 s r
lun 3 i r D0
iscsiInterface 4 s D"default"
fsType 5 s
readOnly 6 b
portals 7 *s Latomic
chapAuthDiscovery 8 b
chapAuthSession 11 b
secretRef 10 .SecretReference
initiatorName 12 s p
=ISCSIVolumeSource
targetPortal 1 s r
iqn 2 s r
lun 3 i r D0
iscsiInterface 4 s D"default"
fsType 5 s
readOnly 6 b
portals 7 *s Latomic
chapAuthDiscovery 8 b
chapAuthSession 11 b
secretRef 10 .LocalObjectReference
initiatorName 12 s p
=ImageVolumeSource
reference 1 s
pullPolicy 2 s
=ImageVolumeStatus
imageRef 1 s r
=KeyToPath
key 1 s r
path 2 s r
mode 3 i p
=Lifecycle
postStart 1 .LifecycleHandler
preStop 2 .LifecycleHandler
stopSignal 3 s p
=LifecycleHandler
exec 1 .ExecAction
httpGet 2 .HTTPGetAction
tcpSocket 3 .TCPSocketAction
sleep 4 .SleepAction
=LimitRange
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .LimitRangeSpec
=LimitRangeItem
type 1 s r
max 2 %apimachinery.pkg.api.resource.Quantity
min 3 %apimachinery.pkg.api.resource.Quantity
default 4 %apimachinery.pkg.api.resource.Quantity
defaultRequest 5 %apimachinery.pkg.api.resource.Quantity
maxLimitRequestRatio 6 %apimachinery.pkg.api.resource.Quantity
=LimitRangeList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.LimitRange r
=LimitRangeSpec
limits 1 *.LimitRangeItem r Latomic
=LinuxContainerUser
uid 1 l r D0
gid 2 l r D0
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
path 1 s r
fsType 2 s p
=ModifyVolumeStatus
targetVolumeAttributesClassName 1 s
status 2 s r
=NFSVolumeSource
server 1 s r
path 2 s r
readOnly 3 b
=Namespace
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .NamespaceSpec
status 3 .NamespaceStatus
=NamespaceCondition
type 1 s r
status 2 s r
lastTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time
reason 5 s
message 6 s
=NamespaceList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Namespace r
=NamespaceSpec
finalizers 1 *s Latomic
=NamespaceStatus
phase 1 s
conditions 2 *.NamespaceCondition Lmap Ktype Pmerge Mtype
=Node
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .NodeSpec
status 3 .NodeStatus
=NodeAddress
type 1 s r
address 2 s r
=NodeAffinity
requiredDuringSchedulingIgnoredDuringExecution 1 .NodeSelector
preferredDuringSchedulingIgnoredDuringExecution 2 *.PreferredSchedulingTerm Latomic
=NodeAllocatableResourceClaimStatus
resourceClaimName 1 s r
containers 2 *s Lset
resources 3 %apimachinery.pkg.api.resource.Quantity r
=NodeCondition
type 1 s r
status 2 s r
lastHeartbeatTime 3 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time
reason 5 s
message 6 s
=NodeConfigSource
configMap 2 .ConfigMapNodeConfigSource
=NodeConfigStatus
assigned 1 .NodeConfigSource
active 2 .NodeConfigSource
lastKnownGood 3 .NodeConfigSource
error 4 s
=NodeDaemonEndpoints
kubeletEndpoint 1 .DaemonEndpoint
=NodeFeatures
supplementalGroupsPolicy 1 b p
=NodeList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Node r
=NodeRuntimeHandler
name 1 s
features 2 .NodeRuntimeHandlerFeatures
=NodeRuntimeHandlerFeatures
recursiveReadOnlyMounts 1 b p
userNamespaces 2 b p
=NodeSelector
nodeSelectorTerms 1 *.NodeSelectorTerm r Latomic
=NodeSelectorRequirement
key 1 s r
operator 2 s r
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
configSource 6 .NodeConfigSource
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
config 11 .NodeConfigStatus
runtimeHandlers 12 *.NodeRuntimeHandler Latomic
features 13 .NodeFeatures
declaredFeatures 14 *s Latomic
=NodeSwapStatus
capacity 1 l p
=NodeSystemInfo
machineID 1 s r
systemUUID 2 s r
bootID 3 s r
kernelVersion 4 s r
osImage 5 s r
containerRuntimeVersion 6 s r
kubeletVersion 7 s r
kubeProxyVersion 8 s r
operatingSystem 9 s r
architecture 10 s r
swap 11 .NodeSwapStatus
=ObjectFieldSelector
apiVersion 1 s
fieldPath 2 s r
=ObjectReference
kind 1 s
namespace 2 s
name 3 s
uid 4 s
apiVersion 5 s
resourceVersion 6 s
fieldPath 7 s
=PersistentVolume
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PersistentVolumeSpec
status 3 .PersistentVolumeStatus
=PersistentVolumeClaim
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PersistentVolumeClaimSpec
status 3 .PersistentVolumeClaimStatus
=PersistentVolumeClaimCondition
type 1 s r
status 2 s r
lastProbeTime 3 apimachinery.pkg.apis.meta.v1.Time
lastTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time
reason 5 s
message 6 s
=PersistentVolumeClaimList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PersistentVolumeClaim r
=PersistentVolumeClaimSpec
accessModes 1 *s Latomic
selector 4 apimachinery.pkg.apis.meta.v1.LabelSelector
resources 2 .VolumeResourceRequirements
volumeName 3 s
storageClassName 5 s p
volumeMode 6 s p
dataSource 7 .TypedLocalObjectReference
dataSourceRef 8 .TypedObjectReference
volumeAttributesClassName 9 s p
=PersistentVolumeClaimStatus
phase 1 s
accessModes 2 *s Latomic
capacity 3 %apimachinery.pkg.api.resource.Quantity
conditions 4 *.PersistentVolumeClaimCondition Lmap Ktype Pmerge Mtype
allocatedResources 5 %apimachinery.pkg.api.resource.Quantity
allocatedResourceStatuses 7 %s Tgranular
currentVolumeAttributesClassName 8 s p
modifyVolumeStatus 9 .ModifyVolumeStatus
=PersistentVolumeClaimTemplate
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PersistentVolumeClaimSpec r
=PersistentVolumeClaimVolumeSource
claimName 1 s r
readOnly 2 b
=PersistentVolumeList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PersistentVolume r
=PersistentVolumeSource
gcePersistentDisk 1 .GCEPersistentDiskVolumeSource
awsElasticBlockStore 2 .AWSElasticBlockStoreVolumeSource
hostPath 3 .HostPathVolumeSource
glusterfs 4 .GlusterfsPersistentVolumeSource
nfs 5 .NFSVolumeSource
rbd 6 .RBDPersistentVolumeSource
iscsi 7 .ISCSIPersistentVolumeSource
cinder 8 .CinderPersistentVolumeSource
cephfs 9 .CephFSPersistentVolumeSource
fc 10 .FCVolumeSource
flocker 11 .FlockerVolumeSource
flexVolume 12 .FlexPersistentVolumeSource
azureFile 13 .AzureFilePersistentVolumeSource
vsphereVolume 14 .VsphereVirtualDiskVolumeSource
quobyte 15 .QuobyteVolumeSource
azureDisk 16 .AzureDiskVolumeSource
photonPersistentDisk 17 .PhotonPersistentDiskVolumeSource
portworxVolume 18 .PortworxVolumeSource
scaleIO 19 .ScaleIOPersistentVolumeSource
local 20 .LocalVolumeSource
storageos 21 .StorageOSPersistentVolumeSource
csi 22 .CSIPersistentVolumeSource
=PersistentVolumeSpec
capacity 1 %apimachinery.pkg.api.resource.Quantity
persistentVolumeSource 2 .PersistentVolumeSource n
accessModes 3 *s Latomic
claimRef 4 .ObjectReference Tgranular
persistentVolumeReclaimPolicy 5 s
storageClassName 6 s
mountOptions 7 *s Latomic
volumeMode 8 s p
nodeAffinity 9 .VolumeNodeAffinity
volumeAttributesClassName 10 s p
=PersistentVolumeStatus
phase 1 s
message 2 s
reason 3 s
lastPhaseTransitionTime 4 apimachinery.pkg.apis.meta.v1.Time
=PhotonPersistentDiskVolumeSource
pdID 1 s r
fsType 2 s
=Pod
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PodSpec
status 3 .PodStatus
=PodAffinity
requiredDuringSchedulingIgnoredDuringExecution 1 *.PodAffinityTerm Latomic
preferredDuringSchedulingIgnoredDuringExecution 2 *.WeightedPodAffinityTerm Latomic
=PodAffinityTerm
labelSelector 1 apimachinery.pkg.apis.meta.v1.LabelSelector
namespaces 2 *s Latomic
topologyKey 3 s r
namespaceSelector 4 apimachinery.pkg.apis.meta.v1.LabelSelector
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
type 1 s r
observedGeneration 7 l
status 2 s r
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
requestMappings 1 *.ContainerExtendedResourceRequest r Latomic
resourceClaimName 2 s r
=PodIP
ip 1 s r
=PodList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Pod r
=PodLogOptions
container 1 s
follow 2 b
previous 3 b
sinceSeconds 4 l p
sinceTime 5 apimachinery.pkg.apis.meta.v1.Time
timestamps 6 b
tailLines 7 l p
limitBytes 8 l p
insecureSkipTLSVerifyBackend 9 b
stream 10 s p
=PodOS
name 1 s r
=PodReadinessGate
conditionType 1 s r
=PodResourceClaim
name 1 s r
resourceClaimName 3 s p
resourceClaimTemplateName 4 s p
=PodResourceClaimStatus
name 1 s r
resourceClaimName 2 s p
=PodSchedulingGate
name 1 s r
=PodSchedulingGroup
podGroupName 1 s p
=PodSecurityContext
seLinuxOptions 1 .SELinuxOptions
windowsOptions 8 .WindowsSecurityContextOptions
runAsUser 2 l p
runAsGroup 6 l p
runAsNonRoot 3 b p
supplementalGroups 4 *l Latomic
supplementalGroupsPolicy 12 s p
fsGroup 5 l p
sysctls 7 *.Sysctl Latomic
fsGroupChangePolicy 9 s p
seccompProfile 10 .SeccompProfile
appArmorProfile 11 .AppArmorProfile
seLinuxChangePolicy 13 s p
=PodSpec
volumes 1 *.Volume Lmap Kname Pmerge,retainKeys Mname
initContainers 20 *.Container Lmap Kname Pmerge Mname
containers 2 *.Container r Lmap Kname Pmerge Mname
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
securityContext 14 .PodSecurityContext
imagePullSecrets 15 *.LocalObjectReference Lmap Kname Pmerge Mname
hostname 16 s
subdomain 17 s
affinity 18 .Affinity
schedulerName 19 s
tolerations 22 *.Toleration Latomic
hostAliases 23 *.HostAlias Lmap Kip Pmerge Mip
priorityClassName 24 s
priority 25 i p
dnsConfig 26 .PodDNSConfig
readinessGates 28 *.PodReadinessGate Latomic
runtimeClassName 29 s p
enableServiceLinks 30 b p
preemptionPolicy 31 s p
overhead 32 %apimachinery.pkg.api.resource.Quantity
topologySpreadConstraints 33 *.TopologySpreadConstraint
+ Lmap KtopologyKey,whenUnsatisfiable Pmerge MtopologyKey
setHostnameAsFQDN 35 b p
os 36 .PodOS
hostUsers 37 b p
schedulingGates 38 *.PodSchedulingGate Lmap Kname Pmerge Mname
resourceClaims 39 *.PodResourceClaim Lmap Kname Pmerge,retainKeys Mname
resources 40 .ResourceRequirements
hostnameOverride 41 s p
schedulingGroup 43 .PodSchedulingGroup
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
startTime 7 apimachinery.pkg.apis.meta.v1.Time
initContainerStatuses 10 *.ContainerStatus Latomic
containerStatuses 8 *.ContainerStatus Latomic
qosClass 9 s
ephemeralContainerStatuses 13 *.ContainerStatus Latomic
resize 14 s
resourceClaimStatuses 15 *.PodResourceClaimStatus Lmap Kname Pmerge,retainKeys Mname
extendedResourceClaimStatus 18 .PodExtendedResourceClaimStatus
allocatedResources 19 %apimachinery.pkg.api.resource.Quantity
resources 20 .ResourceRequirements
nodeAllocatableResourceClaimStatuses 21 *.NodeAllocatableResourceClaimStatus Latomic
=PodTemplate
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
template 2 .PodTemplateSpec
=PodTemplateList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PodTemplate r
=PodTemplateSpec
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PodSpec
=PortStatus
port 1 i r D0
protocol 2 s r
error 3 s p
=PortworxVolumeSource
volumeID 1 s r
fsType 2 s
readOnly 3 b
=PreferredSchedulingTerm
weight 1 i r D0
preference 2 .NodeSelectorTerm r
=Probe
handler 1 .ProbeHandler n
initialDelaySeconds 2 i
timeoutSeconds 3 i
periodSeconds 4 i
successThreshold 5 i
failureThreshold 6 i
terminationGracePeriodSeconds 7 l p
=ProbeHandler
exec 1 .ExecAction
httpGet 2 .HTTPGetAction
tcpSocket 3 .TCPSocketAction
grpc 4 .GRPCAction
=ProjectedVolumeSource
sources 1 *.VolumeProjection Latomic
defaultMode 2 i p
=QuobyteVolumeSource
registry 1 s r
volume 2 s r
readOnly 3 b
user 4 s
group 5 s
tenant 6 s
=RBDPersistentVolumeSource
monitors 1 *s r Latomic
image 2 s r
fsType 3 s
pool 4 s D"rbd"
user 5 s D"admin"
keyring 6 s D"/etc/ceph/keyring"
secretRef 7 .SecretReference
readOnly 8 b
=RBDVolumeSource
monitors 1 *s r Latomic
image 2 s r
fsType 3 s
pool 4 s D"rbd"
user 5 s D"admin"
keyring 6 s D"/etc/ceph/keyring"
secretRef 7 .LocalObjectReference
readOnly 8 b
=ReplicationController
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ReplicationControllerSpec
status 3 .ReplicationControllerStatus
=ReplicationControllerCondition
type 1 s r
status 2 s r
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
=ReplicationControllerList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ReplicationController r
=ReplicationControllerSpec
replicas 1 i p D1
minReadySeconds 4 i D0
selector 2 %s Tatomic
template 3 .PodTemplateSpec
=ReplicationControllerStatus
replicas 1 i r D0
fullyLabeledReplicas 2 i
readyReplicas 4 i
availableReplicas 5 i
observedGeneration 3 l
conditions 6 *.ReplicationControllerCondition Lmap Ktype Pmerge Mtype
=ResourceClaim
name 1 s r
request 2 s
=ResourceFieldSelector
containerName 1 s
resource 2 s r
divisor 3 apimachinery.pkg.api.resource.Quantity
=ResourceHealth
resourceID 1 s r
health 2 s
message 6 s p
=ResourceQuota
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ResourceQuotaSpec
status 3 .ResourceQuotaStatus
=ResourceQuotaList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ResourceQuota r
=ResourceQuotaSpec
hard 1 %apimachinery.pkg.api.resource.Quantity
scopes 2 *s Latomic
scopeSelector 3 .ScopeSelector
=ResourceQuotaStatus
hard 1 %apimachinery.pkg.api.resource.Quantity
used 2 %apimachinery.pkg.api.resource.Quantity
=ResourceRequirements
limits 1 %apimachinery.pkg.api.resource.Quantity
requests 2 %apimachinery.pkg.api.resource.Quantity
claims 3 *.ResourceClaim Lmap Kname
=ResourceStatus
name 1 s r
resources 2 *.ResourceHealth Lmap KresourceID
=SELinuxOptions
user 1 s
role 2 s
type 3 s
level 4 s
=ScaleIOPersistentVolumeSource
gateway 1 s r
system 2 s r
secretRef 3 .SecretReference r
sslEnabled 4 b
protectionDomain 5 s
storagePool 6 s
storageMode 7 s D"ThinProvisioned"
volumeName 8 s
fsType 9 s D"xfs"
readOnly 10 b
=ScaleIOVolumeSource
gateway 1 s r
system 2 s r
secretRef 3 .LocalObjectReference r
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
scopeName 1 s r
operator 2 s r
values 3 *s Latomic
=SeccompProfile
type 1 s r
localhostProfile 2 s p
=Secret
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
immutable 5 b p
data 2 %y
stringData 4 %s
type 3 s
=SecretEnvSource
localObjectReference 1 .LocalObjectReference n
optional 2 b p
=SecretKeySelector
localObjectReference 1 .LocalObjectReference n
key 2 s r
optional 3 b p
=SecretList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Secret r
=SecretProjection
localObjectReference 1 .LocalObjectReference n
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
capabilities 1 .Capabilities
privileged 2 b p
seLinuxOptions 3 .SELinuxOptions
windowsOptions 10 .WindowsSecurityContextOptions
runAsUser 4 l p
runAsGroup 8 l p
runAsNonRoot 5 b p
readOnlyRootFilesystem 6 b p
allowPrivilegeEscalation 7 b p
procMount 9 s p
seccompProfile 11 .SeccompProfile
appArmorProfile 12 .AppArmorProfile
=Service
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ServiceSpec
status 3 .ServiceStatus
=ServiceAccount
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
secrets 2 *.ObjectReference Lmap Kname Pmerge Mname
imagePullSecrets 3 *.LocalObjectReference Latomic
automountServiceAccountToken 4 b p
=ServiceAccountList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ServiceAccount r
=ServiceAccountTokenProjection
audience 1 s
expirationSeconds 2 l p
path 3 s r
=ServiceList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Service r
=ServicePort
name 1 s
protocol 2 s D"TCP"
appProtocol 6 s p
port 3 i r D0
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
sessionAffinityConfig 14 .SessionAffinityConfig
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
clientIP 1 .ClientIPConfig
=SleepAction
seconds 1 l r D0
=StorageOSPersistentVolumeSource
volumeName 1 s
volumeNamespace 2 s
fsType 3 s
readOnly 4 b
secretRef 5 .ObjectReference
=StorageOSVolumeSource
volumeName 1 s
volumeNamespace 2 s
fsType 3 s
readOnly 4 b
secretRef 5 .LocalObjectReference
=Sysctl
name 1 s r
value 2 s r
=TCPSocketAction
port 1 apimachinery.pkg.util.intstr.IntOrString r
host 2 s
=Taint
key 1 s r
value 2 s
effect 3 s r
timeAdded 4 apimachinery.pkg.apis.meta.v1.Time
=Toleration
key 1 s
operator 2 s
value 3 s
effect 4 s
tolerationSeconds 5 l p
=TopologySelectorLabelRequirement
key 1 s r
values 2 *s r Latomic
=TopologySelectorTerm
matchLabelExpressions 1 *.TopologySelectorLabelRequirement Latomic
=TopologySpreadConstraint
maxSkew 1 i r D0
topologyKey 2 s r
whenUnsatisfiable 3 s r
labelSelector 4 apimachinery.pkg.apis.meta.v1.LabelSelector
minDomains 5 i p
nodeAffinityPolicy 6 s p
nodeTaintsPolicy 7 s p
matchLabelKeys 8 *s Latomic
=TypedLocalObjectReference
apiGroup 1 s p
kind 2 s r
name 3 s r
=TypedObjectReference
apiGroup 1 s p
kind 2 s r
name 3 s r
namespace 4 s p
=Volume
name 1 s r
volumeSource 2 .VolumeSource n
=VolumeDevice
name 1 s r
devicePath 2 s r
=VolumeMount
name 1 s r
readOnly 2 b
recursiveReadOnly 7 s p
mountPath 3 s r
subPath 4 s
mountPropagation 5 s p
subPathExpr 6 s
=VolumeMountStatus
name 1 s r
mountPath 2 s r
readOnly 3 b
recursiveReadOnly 4 s p
volumeStatus 5 .VolumeStatus
=VolumeNodeAffinity
required 1 .NodeSelector
=VolumeProjection
secret 1 .SecretProjection
downwardAPI 2 .DownwardAPIProjection
configMap 3 .ConfigMapProjection
serviceAccountToken 4 .ServiceAccountTokenProjection
clusterTrustBundle 5 .ClusterTrustBundleProjection
podCertificate 6 .PodCertificateProjection
=VolumeResourceRequirements
limits 1 %apimachinery.pkg.api.resource.Quantity
requests 2 %apimachinery.pkg.api.resource.Quantity
=VolumeSource
hostPath 1 .HostPathVolumeSource
emptyDir 2 .EmptyDirVolumeSource
gcePersistentDisk 3 .GCEPersistentDiskVolumeSource
awsElasticBlockStore 4 .AWSElasticBlockStoreVolumeSource
gitRepo 5 .GitRepoVolumeSource
secret 6 .SecretVolumeSource
nfs 7 .NFSVolumeSource
iscsi 8 .ISCSIVolumeSource
glusterfs 9 .GlusterfsVolumeSource
persistentVolumeClaim 10 .PersistentVolumeClaimVolumeSource
rbd 11 .RBDVolumeSource
flexVolume 12 .FlexVolumeSource
cinder 13 .CinderVolumeSource
cephfs 14 .CephFSVolumeSource
flocker 15 .FlockerVolumeSource
downwardAPI 16 .DownwardAPIVolumeSource
fc 17 .FCVolumeSource
azureFile 18 .AzureFileVolumeSource
configMap 19 .ConfigMapVolumeSource
vsphereVolume 20 .VsphereVirtualDiskVolumeSource
quobyte 21 .QuobyteVolumeSource
azureDisk 22 .AzureDiskVolumeSource
photonPersistentDisk 23 .PhotonPersistentDiskVolumeSource
projected 26 .ProjectedVolumeSource
portworxVolume 24 .PortworxVolumeSource
scaleIO 25 .ScaleIOVolumeSource
storageos 27 .StorageOSVolumeSource
csi 28 .CSIVolumeSource
ephemeral 29 .EphemeralVolumeSource
image 30 .ImageVolumeSource
=VolumeStatus
image 1 .ImageVolumeStatus
=VsphereVirtualDiskVolumeSource
volumePath 1 s r
fsType 2 s
storagePolicyName 3 s
storagePolicyID 4 s
=WeightedPodAffinityTerm
weight 1 i r D0
podAffinityTerm 2 .PodAffinityTerm r
=WindowsSecurityContextOptions
gmsaCredentialSpecName 1 s p
gmsaCredentialSpec 2 s p
runAsUserName 3 s p
hostProcess 4 b p
#api.discovery.v1
=Endpoint
addresses 1 *s r Lset
conditions 2 .EndpointConditions
hostname 3 s p
targetRef 4 api.core.v1.ObjectReference
deprecatedTopology 5 %s
nodeName 6 s p
zone 7 s p
hints 8 .EndpointHints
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
=EndpointSlice
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
addressType 4 s r
endpoints 2 *.Endpoint Latomic
ports 3 *.EndpointPort Latomic
=EndpointSliceList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.EndpointSlice r
=ForNode
name 1 s r
=ForZone
name 1 s r
#api.events.v1
=Event
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
eventTime 2 apimachinery.pkg.apis.meta.v1.MicroTime r
series 3 .EventSeries
reportingController 4 s
reportingInstance 5 s
action 6 s
reason 7 s
regarding 8 api.core.v1.ObjectReference
related 9 api.core.v1.ObjectReference
note 10 s
type 11 s
deprecatedSource 12 api.core.v1.EventSource
deprecatedFirstTimestamp 13 apimachinery.pkg.apis.meta.v1.Time
deprecatedLastTimestamp 14 apimachinery.pkg.apis.meta.v1.Time
deprecatedCount 15 i
=EventList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Event r
=EventSeries
count 1 i r D0
lastObservedTime 2 apimachinery.pkg.apis.meta.v1.MicroTime r
#api.flowcontrol.v1
=ExemptPriorityLevelConfiguration
nominalConcurrencyShares 1 i p
lendablePercent 2 i p
=FlowDistinguisherMethod
type 1 s r
=FlowSchema
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .FlowSchemaSpec
status 3 .FlowSchemaStatus
=FlowSchemaCondition
type 1 s
status 2 s
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
=FlowSchemaList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.FlowSchema r
=FlowSchemaSpec
priorityLevelConfiguration 1 .PriorityLevelConfigurationReference r
matchingPrecedence 2 i D0
distinguisherMethod 3 .FlowDistinguisherMethod
rules 4 *.PolicyRulesWithSubjects Latomic
=FlowSchemaStatus
conditions 1 *.FlowSchemaCondition Lmap Ktype Pmerge Mtype
=GroupSubject
name 1 s r
=LimitResponse
type 1 s r
queuing 2 .QueuingConfiguration
=LimitedPriorityLevelConfiguration
nominalConcurrencyShares 1 i p
limitResponse 2 .LimitResponse
lendablePercent 3 i p
borrowingLimitPercent 4 i p
=NonResourcePolicyRule
verbs 1 *s r Lset
nonResourceURLs 6 *s r Lset
=PolicyRulesWithSubjects
subjects 1 *.Subject r Latomic
resourceRules 2 *.ResourcePolicyRule Latomic
nonResourceRules 3 *.NonResourcePolicyRule Latomic
=PriorityLevelConfiguration
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PriorityLevelConfigurationSpec
status 3 .PriorityLevelConfigurationStatus
=PriorityLevelConfigurationCondition
type 1 s
status 2 s
lastTransitionTime 3 apimachinery.pkg.apis.meta.v1.Time
reason 4 s
message 5 s
=PriorityLevelConfigurationList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PriorityLevelConfiguration r
=PriorityLevelConfigurationReference
name 1 s r
=PriorityLevelConfigurationSpec
type 1 s r
limited 2 .LimitedPriorityLevelConfiguration
exempt 3 .ExemptPriorityLevelConfiguration
=PriorityLevelConfigurationStatus
conditions 1 *.PriorityLevelConfigurationCondition Lmap Ktype Pmerge Mtype
=QueuingConfiguration
queues 1 i D0
handSize 2 i D0
queueLengthLimit 3 i D0
=ResourcePolicyRule
verbs 1 *s r Lset
apiGroups 2 *s r Lset
resources 3 *s r Lset
clusterScope 4 b
namespaces 5 *s Lset
=ServiceAccountSubject
namespace 1 s r
name 2 s r
=Subject
kind 1 s r
user 2 .UserSubject
group 3 .GroupSubject
serviceAccount 4 .ServiceAccountSubject
=UserSubject
name 1 s r
#api.networking.v1
=HTTPIngressPath
path 1 s
pathType 3 s p r
backend 2 .IngressBackend r
=HTTPIngressRuleValue
paths 1 *.HTTPIngressPath r Latomic
=IPAddress
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .IPAddressSpec r
=IPAddressList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.IPAddress r
=IPAddressSpec
parentRef 1 .ParentReference r
=IPBlock
cidr 1 s r
except 2 *s Latomic
=Ingress
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .IngressSpec
status 3 .IngressStatus
=IngressBackend
service 4 .IngressServiceBackend
resource 3 api.core.v1.TypedLocalObjectReference
=IngressClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .IngressClassSpec
=IngressClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.IngressClass r
=IngressClassParametersReference
apiGroup 1 s p
kind 2 s r
name 3 s r
scope 4 s p
namespace 5 s p
=IngressClassSpec
controller 1 s
parameters 2 .IngressClassParametersReference
=IngressList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Ingress r
=IngressLoadBalancerIngress
ip 1 s
hostname 2 s
ports 4 *.IngressPortStatus Latomic
=IngressLoadBalancerStatus
ingress 1 *.IngressLoadBalancerIngress Latomic
=IngressPortStatus
port 1 i r D0
protocol 2 s r
error 3 s p
=IngressRule
host 1 s
ingressRuleValue 2 .IngressRuleValue n
=IngressRuleValue
http 1 .HTTPIngressRuleValue
=IngressServiceBackend
name 1 s r
port 2 .ServiceBackendPort
=IngressSpec
ingressClassName 4 s p
defaultBackend 1 .IngressBackend
tls 2 *.IngressTLS Latomic
rules 3 *.IngressRule Latomic
=IngressStatus
loadBalancer 1 .IngressLoadBalancerStatus
=IngressTLS
hosts 1 *s Latomic
secretName 2 s
=NetworkPolicy
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .NetworkPolicySpec
=NetworkPolicyEgressRule
ports 1 *.NetworkPolicyPort Latomic
to 2 *.NetworkPolicyPeer Latomic
=NetworkPolicyIngressRule
ports 1 *.NetworkPolicyPort Latomic
from 2 *.NetworkPolicyPeer Latomic
=NetworkPolicyList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.NetworkPolicy r
=NetworkPolicyPeer
podSelector 1 apimachinery.pkg.apis.meta.v1.LabelSelector
namespaceSelector 2 apimachinery.pkg.apis.meta.v1.LabelSelector
ipBlock 3 .IPBlock
=NetworkPolicyPort
protocol 1 s p
port 2 apimachinery.pkg.util.intstr.IntOrString
endPort 3 i p
=NetworkPolicySpec
podSelector 1 apimachinery.pkg.apis.meta.v1.LabelSelector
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
=ServiceCIDR
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ServiceCIDRSpec
status 3 .ServiceCIDRStatus
=ServiceCIDRList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ServiceCIDR r
=ServiceCIDRSpec
cidrs 1 *s Latomic
=ServiceCIDRStatus
conditions 1 *apimachinery.pkg.apis.meta.v1.Condition Lmap Ktype Pmerge Mtype
#api.node.v1
=Overhead
podFixed 1 %apimachinery.pkg.api.resource.Quantity
=RuntimeClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
handler 2 s r
overhead 3 .Overhead
scheduling 4 .Scheduling
=RuntimeClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.RuntimeClass r
=Scheduling
nodeSelector 1 %s Tatomic
tolerations 2 *api.core.v1.Toleration Latomic
#api.policy.v1
=Eviction
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
deleteOptions 2 apimachinery.pkg.apis.meta.v1.DeleteOptions
=PodDisruptionBudget
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .PodDisruptionBudgetSpec
status 3 .PodDisruptionBudgetStatus
=PodDisruptionBudgetList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PodDisruptionBudget r
=PodDisruptionBudgetSpec
minAvailable 1 apimachinery.pkg.util.intstr.IntOrString
selector 2 apimachinery.pkg.apis.meta.v1.LabelSelector Preplace
maxUnavailable 3 apimachinery.pkg.util.intstr.IntOrString
unhealthyPodEvictionPolicy 4 s p
=PodDisruptionBudgetStatus
observedGeneration 1 l
disruptedPods 2 %apimachinery.pkg.apis.meta.v1.Time
disruptionsAllowed 3 i D0
currentHealthy 4 i D0
desiredHealthy 5 i D0
expectedPods 6 i D0
conditions 7 *apimachinery.pkg.apis.meta.v1.Condition Lmap Ktype Pmerge Mtype
#api.rbac.v1
=AggregationRule
clusterRoleSelectors 1 *apimachinery.pkg.apis.meta.v1.LabelSelector Latomic
=ClusterRole
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
rules 2 *.PolicyRule Latomic
aggregationRule 3 .AggregationRule
=ClusterRoleBinding
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
subjects 2 *.Subject Latomic
roleRef 3 .RoleRef r
=ClusterRoleBindingList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ClusterRoleBinding r
=ClusterRoleList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ClusterRole r
=PolicyRule
verbs 1 *s r Latomic
apiGroups 2 *s Latomic
resources 3 *s Latomic
resourceNames 4 *s Latomic
nonResourceURLs 5 *s Latomic
=Role
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
rules 2 *.PolicyRule Latomic
=RoleBinding
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
subjects 2 *.Subject Latomic
roleRef 3 .RoleRef r
=RoleBindingList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.RoleBinding r
=RoleList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.Role r
=RoleRef
apiGroup 1 s
kind 2 s r
name 3 s r
=Subject
kind 1 s r
apiGroup 2 s
name 3 s r
namespace 4 s
#api.resource.v1
=AllocatedDeviceStatus
driver 1 s r
pool 2 s r
device 3 s r
shareID 7 s p
conditions 4 *apimachinery.pkg.apis.meta.v1.Condition Lmap Ktype
data 5 apimachinery.pkg.runtime.RawExtension
networkData 6 .NetworkDeviceData
=AllocationResult
devices 1 .DeviceAllocationResult
nodeSelector 3 api.core.v1.NodeSelector
allocationTimestamp 5 apimachinery.pkg.apis.meta.v1.Time
=CELDeviceSelector
expression 1 s r
=CapacityRequestPolicy
default 1 apimachinery.pkg.api.resource.Quantity
validValues 3 *apimachinery.pkg.api.resource.Quantity Latomic
validRange 4 .CapacityRequestPolicyRange
=CapacityRequestPolicyRange
min 1 apimachinery.pkg.api.resource.Quantity r
max 2 apimachinery.pkg.api.resource.Quantity
step 3 apimachinery.pkg.api.resource.Quantity
=CapacityRequirements
requests 1 %apimachinery.pkg.api.resource.Quantity
=Counter
value 1 apimachinery.pkg.api.resource.Quantity r
=CounterSet
name 1 s r
counters 2 %.Counter r
=Device
name 1 s r
attributes 2 %.DeviceAttribute
capacity 3 %.DeviceCapacity
consumesCounters 4 *.DeviceCounterConsumption Latomic
nodeName 5 s p
nodeSelector 6 api.core.v1.NodeSelector
allNodes 7 b p
taints 8 *.DeviceTaint Latomic
bindsToNode 9 b p
bindingConditions 10 *s Latomic
bindingFailureConditions 11 *s Latomic
allowMultipleAllocations 12 b p
nodeAllocatableResourceMappings 13 %.NodeAllocatableResourceMapping
=DeviceAllocationConfiguration
source 1 s r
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
value 1 apimachinery.pkg.api.resource.Quantity r
requestPolicy 2 .CapacityRequestPolicy
=DeviceClaim
requests 1 *.DeviceRequest Latomic
constraints 2 *.DeviceConstraint Latomic
config 3 *.DeviceClaimConfiguration Latomic
=DeviceClaimConfiguration
requests 1 *s Latomic
deviceConfiguration 2 .DeviceConfiguration n
=DeviceClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .DeviceClassSpec r
=DeviceClassConfiguration
deviceConfiguration 1 .DeviceConfiguration n
=DeviceClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.DeviceClass r
=DeviceClassSpec
selectors 1 *.DeviceSelector Latomic
config 2 *.DeviceClassConfiguration Latomic
extendedResourceName 4 s p
=DeviceConfiguration
opaque 1 .OpaqueDeviceConfiguration
=DeviceConstraint
requests 1 *s Latomic
matchAttribute 2 s p
distinctAttribute 3 s p
=DeviceCounterConsumption
counterSet 1 s r
counters 2 %.Counter r
=DeviceRequest
name 1 s r
exactly 2 .ExactDeviceRequest
firstAvailable 3 *.DeviceSubRequest Latomic
=DeviceRequestAllocationResult
request 1 s r
driver 2 s r
pool 3 s r
device 4 s r
adminAccess 5 b p
tolerations 6 *.DeviceToleration Latomic
bindingConditions 7 *s Latomic
bindingFailureConditions 8 *s Latomic
shareID 9 s p
consumedCapacity 10 %apimachinery.pkg.api.resource.Quantity
=DeviceSelector
cel 1 .CELDeviceSelector
=DeviceSubRequest
name 1 s r
deviceClassName 2 s r
selectors 3 *.DeviceSelector Latomic
allocationMode 4 s
count 5 l
tolerations 6 *.DeviceToleration Latomic
capacity 7 .CapacityRequirements
=DeviceTaint
key 1 s r
value 2 s
effect 3 s r
timeAdded 4 apimachinery.pkg.apis.meta.v1.Time
=DeviceToleration
key 1 s
operator 2 s D"Equal"
value 3 s
effect 4 s
tolerationSeconds 5 l p
=ExactDeviceRequest
deviceClassName 1 s r
selectors 2 *.DeviceSelector Latomic
allocationMode 3 s
count 4 l
adminAccess 5 b p
tolerations 6 *.DeviceToleration Latomic
capacity 7 .CapacityRequirements
=NetworkDeviceData
interfaceName 1 s
ips 2 *s Latomic
hardwareAddress 3 s
=NodeAllocatableResourceMapping
capacityKey 1 s p
allocationMultiplier 2 apimachinery.pkg.api.resource.Quantity
=OpaqueDeviceConfiguration
driver 1 s r
parameters 2 apimachinery.pkg.runtime.RawExtension r
=ResourceClaim
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ResourceClaimSpec r
status 3 .ResourceClaimStatus
=ResourceClaimConsumerReference
apiGroup 1 s
resource 3 s r
name 4 s r
uid 5 s r
=ResourceClaimList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ResourceClaim r
=ResourceClaimSpec
devices 1 .DeviceClaim
=ResourceClaimStatus
allocation 1 .AllocationResult
reservedFor 2 *.ResourceClaimConsumerReference Lmap Kuid Pmerge Muid
devices 4 *.AllocatedDeviceStatus Lmap Kdriver,device,pool,shareID
=ResourceClaimTemplate
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ResourceClaimTemplateSpec r
=ResourceClaimTemplateList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ResourceClaimTemplate r
=ResourceClaimTemplateSpec
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ResourceClaimSpec r
=ResourcePool
name 1 s r
generation 2 l r D0
resourceSliceCount 3 l r D0
=ResourceSlice
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .ResourceSliceSpec r
=ResourceSliceList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.ResourceSlice r
=ResourceSliceSpec
driver 1 s r
pool 2 .ResourcePool r
nodeName 3 s p
nodeSelector 4 api.core.v1.NodeSelector
allNodes 5 b p
devices 6 *.Device Latomic
perDeviceNodeSelection 7 b p
sharedCounters 8 *.CounterSet Latomic
#api.scheduling.v1
=PriorityClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
value 2 i D0
globalDefault 3 b
description 4 s
preemptionPolicy 5 s p
=PriorityClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.PriorityClass r
#api.storage.v1
=CSIDriver
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .CSIDriverSpec r
=CSIDriverList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CSIDriver r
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
=CSINode
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .CSINodeSpec r
=CSINodeDriver
name 1 s r
nodeID 2 s r
topologyKeys 3 *s Latomic
allocatable 4 .VolumeNodeResources
=CSINodeList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CSINode r
=CSINodeSpec
drivers 1 *.CSINodeDriver r Lmap Kname Pmerge Mname
=CSIStorageCapacity
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
nodeTopology 2 apimachinery.pkg.apis.meta.v1.LabelSelector
storageClassName 3 s r
capacity 4 apimachinery.pkg.api.resource.Quantity
maximumVolumeSize 5 apimachinery.pkg.api.resource.Quantity
=CSIStorageCapacityList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.CSIStorageCapacity r
=StorageClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
provisioner 2 s r
parameters 3 %s
reclaimPolicy 4 s p
mountOptions 5 *s Latomic
allowVolumeExpansion 6 b p
volumeBindingMode 7 s p
allowedTopologies 8 *api.core.v1.TopologySelectorTerm Latomic
=StorageClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.StorageClass r
=TokenRequest
audience 1 s r
expirationSeconds 2 l p
=VolumeAttachment
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
spec 2 .VolumeAttachmentSpec r
status 3 .VolumeAttachmentStatus
=VolumeAttachmentList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.VolumeAttachment r
=VolumeAttachmentSource
persistentVolumeName 1 s p
inlineVolumeSpec 2 api.core.v1.PersistentVolumeSpec
=VolumeAttachmentSpec
attacher 1 s r
source 2 .VolumeAttachmentSource r
nodeName 3 s r
=VolumeAttachmentStatus
attached 1 b r Dfalse
attachmentMetadata 2 %s
attachError 3 .VolumeError
detachError 4 .VolumeError
=VolumeAttributesClass
metadata 1 apimachinery.pkg.apis.meta.v1.ObjectMeta
driverName 2 s r
parameters 3 %s
=VolumeAttributesClassList
metadata 1 apimachinery.pkg.apis.meta.v1.ListMeta
items 2 *.VolumeAttributesClass r
=VolumeError
time 1 apimachinery.pkg.apis.meta.v1.Time
message 2 s
errorCode 3 i p
=VolumeNodeResources
count 1 i p
#apimachinery.pkg.api.resource
=Quantity
string 1 s
#apimachinery.pkg.apis.meta.v1
=Condition
type 1 s r
status 2 s r
observedGeneration 3 l
lastTransitionTime 4 .Time r
reason 5 s r
message 6 s r
=CreateOptions
dryRun 1 *s
fieldManager 3 s
fieldValidation 4 s
=DeleteOptions
gracePeriodSeconds 1 l p
preconditions 2 .Preconditions
orphanDependents 3 b p
propagationPolicy 4 s p
dryRun 5 *s Latomic
ignoreStoreReadErrorWithClusterBreakingPotential 6 b p
=FieldSelectorRequirement
key 1 s r
operator 2 s r
values 3 *s Latomic
=FieldsV1
Raw 1 y
=LabelSelector
matchLabels 1 %s
matchExpressions 2 *.LabelSelectorRequirement Latomic
=LabelSelectorRequirement
key 1 s r
operator 2 s r
values 3 *s Latomic
=ListMeta
selfLink 1 s
resourceVersion 2 s
continue 3 s
remainingItemCount 4 l p
shardInfo 5 .ShardInfo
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
time 4 .Time
fieldsType 6 s
fieldsV1 7 .FieldsV1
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
deletionTimestamp 9 .Time
deletionGracePeriodSeconds 10 l p
labels 11 %s
annotations 12 %s
ownerReferences 13 *.OwnerReference Lmap Kuid Pmerge Muid
finalizers 14 *s Lset Pmerge
managedFields 17 *.ManagedFieldsEntry Latomic
=OwnerReference
apiVersion 5 s r
kind 1 s r
name 3 s r
uid 4 s r
controller 6 b p
blockOwnerDeletion 7 b p
=PartialObjectMetadata
metadata 1 .ObjectMeta
=PartialObjectMetadataList
metadata 1 .ListMeta
items 2 *.PartialObjectMetadata
=PatchOptions
dryRun 1 *s
force 2 b p
fieldManager 3 s
fieldValidation 4 s
=Preconditions
uid 1 s p
resourceVersion 2 s p
=ShardInfo
selector 1 s r
=Status
metadata 1 .ListMeta
status 2 s
message 3 s
reason 4 s
details 5 .StatusDetails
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
=WatchEvent
type 1 s r
object 2 apimachinery.pkg.runtime.RawExtension r
#apimachinery.pkg.runtime
=RawExtension
raw 1 y
#apimachinery.pkg.util.intstr
=IntOrString
type 1 l
intVal 2 i
strVal 3 s
"""#
