extension Descriptions {
    /// The kinds that keep pods running.
    static let workloads: String = """
        DeploymentSpec,ReplicaSetSpec,ReplicationControllerSpec,StatefulSetSpec
        .replicas How many pods to run, by default 1.
        DeploymentSpec,ReplicaSetSpec,DaemonSetSpec,StatefulSetSpec
        .selector Finds the workload's pods, must match the template's labels, and cannot change.
        DeploymentSpec,ReplicaSetSpec,ReplicationControllerSpec,DaemonSetSpec,StatefulSetSpec
        .minReadySeconds How long a pod must stay ready to count as available.
        DeploymentStatus,ReplicaSetStatus,ReplicationControllerStatus,DaemonSetStatus,\
        StatefulSetStatus
        .observedGeneration The metadata.generation of the spec that this status reflects.
        DeploymentStatus,ReplicaSetStatus,ReplicationControllerStatus,StatefulSetStatus
        .readyReplicas How many pods are ready and not terminating.
        .availableReplicas How many pods have stayed ready for minReadySeconds.
        DeploymentStatus,ReplicaSetStatus,ReplicationControllerStatus
        .replicas How many pods exist that have neither ended nor begun to terminate.
        DeploymentStatus,ReplicaSetStatus
        .terminatingReplicas How many pods are being deleted and have yet to end.
        DeploymentStatus,StatefulSetStatus
        .updatedReplicas How many pods were made from the latest template.
        DeploymentStatus,DaemonSetStatus,StatefulSetStatus
        .collisionCount Rises when the name for a new revision is taken, so that the next hash \
        differs.
        DeploymentStrategy,DaemonSetUpdateStrategy,StatefulSetUpdateStrategy
        .rollingUpdate The pace of a rollout, if the type is RollingUpdate.
        Deployment Runs interchangeable pods and replaces them gradually when the template changes.
        DeploymentSpec The pods of a Deployment and how they are updated.
        .template The pods to run, any change to which starts a rollout.
        .strategy How new pods take the place of old ones.
        .revisionHistoryLimit How many old ReplicaSets to keep for rollbacks, by default 10.
        .paused While true, template changes start no rollout.
        .progressDeadlineSeconds How long a rollout may stall before Progressing turns False, by \
        default 600.
        DeploymentStrategy
        .type RollingUpdate (default), or Recreate to stop all old pods first.
        RollingUpdateDeployment The pace of a rollout, as numbers of pods or percentages.
        .maxSurge How far the pod count may exceed replicas, by default 25% rounded up.
        .maxUnavailable How far the available pods may fall below replicas, by default 25% rounded \
        down.
        DeploymentStatus
        .unavailableReplicas How many of the wanted pods are missing or not available yet.
        .conditions Whether enough pods are available, and how the rollout is going.
        DeploymentCondition
        .type What is reported: Available, Progressing or ReplicaFailure.
        .lastUpdateTime When the controller last rewrote the condition, as it does when a rollout \
        advances.
        ReplicaSet Keeps a number of identical pods running. Usually a Deployment manages it.
        ReplicaSetSpec The pods of a ReplicaSet.
        ReplicationController The predecessor of ReplicaSet, with a simpler selector.
        ReplicationControllerSpec
        .selector The labels by which it finds its pods, by default those of the template.
        ReplicaSetSpec,ReplicationControllerSpec
        .template The pods to create from now on; existing ones stay as they are.
        ReplicaSetStatus,ReplicationControllerStatus
        .fullyLabeledReplicas How many pods carry every label of the template.
        .conditions Holds ReplicaFailure while pods cannot be created.
        ReplicaSetCondition,ReplicationControllerCondition
        .type What is reported, which for Martlet's controller is only ReplicaFailure.
        ControllerRevision A saved template that a StatefulSet or DaemonSet can roll back to.
        .data The saved template, which cannot change.
        .revision Orders the revisions of one workload, with the latest highest.
        DaemonSetSpec,StatefulSetSpec
        .updateStrategy How pods are replaced after the template changes.
        .revisionHistoryLimit How many old ControllerRevisions to keep for rollbacks, by default 10.
        DaemonSetUpdateStrategy,StatefulSetUpdateStrategy
        .type RollingUpdate (default), or OnDelete to replace only the pods that you delete.
        DaemonSetStatus,StatefulSetStatus
        .conditions Free for other programs, because Martlet's controller sets none.
        DaemonSet Runs one pod on each eligible node.
        DaemonSetSpec The pods of a DaemonSet and how they are updated.
        .template The pod to run on each node that its selectors and tolerations allow.
        RollingUpdateDaemonSet
        .maxUnavailable The number or percentage of nodes that may lack an available pod in a \
        rollout, by default 1.
        .maxSurge The number or percentage of nodes that may start the new pod beside the old, by \
        default 0.
        DaemonSetStatus
        .desiredNumberScheduled How many nodes are eligible for the pod.
        .currentNumberScheduled How many eligible nodes have the pod.
        .numberMisscheduled How many nodes have the pod although they are not eligible.
        .updatedNumberScheduled How many eligible nodes have a pod from the latest template.
        .numberReady How many eligible nodes have a pod that is ready and not terminating.
        .numberAvailable How many eligible nodes have a pod that has stayed ready for \
        minReadySeconds.
        .numberUnavailable How many eligible nodes lack an available pod.
        StatefulSet Runs numbered pods that keep their names and volumes when they are replaced.
        StatefulSetSpec The pods and volumes of a StatefulSet.
        .template The pods to run, which get names such as web-0 and web-1.
        .serviceName The headless Service under which the pods get DNS names.
        .volumeClaimTemplates Each pod gets its own claim from each of these.
        .podManagementPolicy OrderedReady (default) starts one pod at a time; Parallel does not.
        .persistentVolumeClaimRetentionPolicy Whether the pods' claims are kept once the set no \
        longer needs them.
        .ordinals How the pods are numbered.
        RollingUpdateStatefulSetStrategy
        .partition How many of the lowest-numbered pods keep the old template, by default 0.
        .maxUnavailable The number or percentage of pods that may be down in a rollout, which \
        otherwise replaces one at a time.
        StatefulSetPersistentVolumeClaimRetentionPolicy
        .whenDeleted Retain (default) keeps the claims of a deleted set, and Delete removes them.
        .whenScaled Retain (default) keeps the claims of pods that are scaled away, and Delete \
        removes them.
        StatefulSetOrdinals
        .start The number of the first pod, by default 0.
        StatefulSetStatus
        .replicas How many of the set's pods exist.
        .currentReplicas How many pods were made from currentRevision.
        .currentRevision The ControllerRevision that a rollout starts from, and that it replaces \
        once complete.
        .updateRevision The ControllerRevision of the latest template.
        """
}
