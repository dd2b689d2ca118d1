extension Descriptions {
    /// Object metadata, selectors, references and conditions, which many kinds share.
    static let metadata: String = """
        *
        .apiVersion APIVersion defines the API group and version that this object is written in.
        .kind The type of this object.
        .metadata Standard object's metadata, such as the name and labels.
        .spec The state that you ask for.
        .status The state that the cluster last reported.
        ObjectMeta Identifies an object and records its lifecycle.
        .name Identifies the object among those of its kind in the namespace, and cannot change.
        .generateName If name is empty, the server appends random characters to this prefix.
        .namespace The namespace that holds the object, or empty for a cluster-scoped kind.
        .selfLink An obsolete field that the server leaves empty.
        .labels Key-value pairs that selectors can match.
        .annotations Key-value pairs for tools, which selectors ignore.
        .uid Set by the server to tell this object from earlier ones of the same name.
        .resourceVersion Changes on every write, and makes an update conditional if you send it \
        back.
        .generation Counts changes to the spec.
        .creationTimestamp CreationTimestamp is a timestamp that the server sets on creation.
        .deletionTimestamp Set while the object is being deleted.
        .deletionGracePeriodSeconds The time that the pending deletion gave the object to shut down.
        .finalizers Deletion waits until controllers have removed all of these.
        .ownerReferences The object is garbage collected once all of these owners are gone.
        .managedFields Records which client owns which fields, for server-side apply.
        OwnerReference
        .apiVersion The owner's group and version, such as apps/v1.
        .kind The owner's kind, such as ReplicaSet.
        .name The owner's name, in this object's namespace unless the owner is cluster-scoped.
        .uid The owner's UID, so that a later object of the same name does not count.
        .controller Marks the one owner that manages this object.
        .blockOwnerDeletion If true, a foreground deletion of the owner waits for this object to go.
        ManagedFieldsEntry
        .manager The client that owns these fields, such as kubectl.
        .operation Apply if the fields came from server-side apply, and Update for any other write.
        .apiVersion The API version in which the fields are named.
        .time When this manager last changed its fields.
        .fieldsType The format of the field set, which is always FieldsV1.
        .fieldsV1 The owned fields, as a tree with keys such as f:spec.
        .subresource The subresource that the manager wrote to, such as status, if any.
        LabelSelector Matches objects that meet all of its terms. An empty one matches everything.
        .matchLabels Labels that must have exactly these values.
        .matchExpressions Terms with the operators In, NotIn, Exists and DoesNotExist.
        LabelSelectorRequirement
        .key The label to test.
        .operator In or NotIn to test the label's value, Exists or DoesNotExist to test its \
        presence.
        .values What In and NotIn compare with; the other operators take none.
        LocalObjectReference
        .name The name of an object in the same namespace.
        ObjectReference,TypedLocalObjectReference,TypedObjectReference
        .kind The kind of the object that this points to.
        .name The name of the object that this points to.
        TypedLocalObjectReference,TypedObjectReference
        .apiGroup The API group of that kind, omitted for the core group.
        TypedObjectReference
        .namespace Refused, because Martlet takes no data sources from other namespaces.
        ObjectReference
        .apiVersion The group and version of the object that this points to.
        .namespace Where the object is, unless it is cluster-scoped.
        .uid Tells the object from others that have had its name.
        .resourceVersion The object's version when this reference was made.
        .fieldPath Narrows the reference to a part of the object, such as spec.containers{web}.
        Condition,PodCondition,DeploymentCondition,ReplicaSetCondition,\
        ReplicationControllerCondition,DaemonSetCondition,StatefulSetCondition,JobCondition,\
        PersistentVolumeClaimCondition
        .status Whether the condition holds: True, False or Unknown.
        .lastTransitionTime When status took its present value.
        .reason The cause, as one word that programs can compare.
        .message The cause, explained for people.
        Condition,DaemonSetCondition,StatefulSetCondition
        .type Names what this condition reports on.
        Condition,PodCondition
        .observedGeneration The metadata.generation that the condition's writer had seen.
        """
}
