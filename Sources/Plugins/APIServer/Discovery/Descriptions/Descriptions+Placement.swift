extension Descriptions {
    /// The rules by which a pod chooses its node.
    static let placement: String = """
        Affinity
        .nodeAffinity Chooses nodes by their labels or names.
        .podAffinity Places the pod near certain other pods.
        .podAntiAffinity Keeps the pod away from certain other pods.
        NodeAffinity
        .requiredDuringSchedulingIgnoredDuringExecution What a node must match to get the pod, \
        which stays if the node changes later.
        .preferredDuringSchedulingIgnoredDuringExecution Terms that raise the score of the nodes \
        that match, and rule out none.
        NodeSelector
        .nodeSelectorTerms Alternatives, of which a node must match at least one.
        NodeSelectorTerm
        .matchExpressions Tests of the node's labels, which must all pass.
        .matchFields Tests of the node's metadata.name, which must all pass.
        NodeSelectorRequirement
        .key The label or field to test.
        .operator In, NotIn, Exists or DoesNotExist, or Gt or Lt to compare integers.
        .values What to compare with: a set for In and NotIn, one integer for Gt and Lt, otherwise \
        nothing.
        PreferredSchedulingTerm
        .preference The nodes to favour.
        PreferredSchedulingTerm,WeightedPodAffinityTerm
        .weight How much this term counts beside the others, from 1 to 100.
        WeightedPodAffinityTerm
        .podAffinityTerm The pods to seek or avoid, and what counts as near them.
        PodAffinity
        .requiredDuringSchedulingIgnoredDuringExecution The pod is placed only near pods that \
        match these terms, and stays if they leave.
        .preferredDuringSchedulingIgnoredDuringExecution Terms that raise the score of nodes near \
        matching pods, and rule out none.
        PodAntiAffinity
        .requiredDuringSchedulingIgnoredDuringExecution The pod is never placed near a pod that \
        matches one of these terms, but is not evicted for them later.
        .preferredDuringSchedulingIgnoredDuringExecution Terms that lower the score of nodes near \
        matching pods, and rule out none.
        PodAffinityTerm
        .labelSelector The pods to seek or avoid; without a selector, none match.
        .namespaces Where to look for those pods, by default in this pod's namespace unless \
        namespaceSelector is set.
        .namespaceSelector Selects further namespaces to look in, or all if it is empty.
        .topologyKey Nodes count as near each other if they have the same value of this label.
        .matchLabelKeys Labels in which the other pods must agree with this pod as it was created.
        .mismatchLabelKeys Labels in which the other pods must differ from this pod as it was \
        created.
        Toleration
        .key The key of the taints to accept, or empty with Exists to accept every key.
        .operator Equal (default) compares the value and Exists accepts any; Martlet refuses Lt \
        and Gt.
        .value The value that the taint must have, if the operator is Equal.
        .effect Accepts only taints with NoSchedule, PreferNoSchedule or NoExecute, or any if empty.
        .tolerationSeconds How long the pod may stay under a NoExecute taint, by default for ever.
        TopologySpreadConstraint
        .maxSkew How many more matching pods a domain may have than the emptiest one.
        .topologyKey The node label whose values are the domains, such as \
        topology.kubernetes.io/zone.
        .whenUnsatisfiable DoNotSchedule makes maxSkew a hard limit, and ScheduleAnyway a \
        preference.
        .labelSelector The pods of this namespace to count; without a selector, none are counted.
        .minDomains With fewer domains than this, the emptiest is taken to have no pods.
        .nodeAffinityPolicy Honor (default) counts only nodes that the pod's node selector and \
        affinity allow, and Ignore counts all.
        .nodeTaintsPolicy Honor counts only nodes whose taints the pod tolerates, and Ignore \
        (default) counts all.
        .matchLabelKeys Only pods that agree with this one in these labels are counted.
        """
}
