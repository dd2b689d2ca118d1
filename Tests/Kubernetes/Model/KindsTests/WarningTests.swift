import Documents
import Kinds
import Objects
import Testing

@Test func `What nothing acts on is named in a warning`() {
    let pod: JSON = ["volumes": [["name": "v", "iscsi": [:]]]]
    let job: JSON = ["spec": ["template": ["spec": pod]]]
    let warnings = Strategy.warnings(.job, job, old: nil)
    #expect(warnings.first?.hasSuffix("is not implemented by Martlet") == true)
    #expect(Strategy.warnings(.volumeAttachment, [:], old: nil).isEmpty)
    let gpus: JSON = ["spec": ["extendedResourceName": "example.com/gpu"]]
    #expect(Strategy.warnings(.deviceClass, gpus, old: nil).isEmpty)
    #expect(Strategy.warnings(.job, job, old: job).isEmpty)
}

@Test func `A volume that no node can mount is named in a warning`() {
    func paths(_ spec: JSON) -> [Substring] {
        Strategy.warnings(.persistentVolume, ["spec": spec], old: nil).map {
            $0.prefix { $0 != ":" }
        }
    }
    #expect(paths(["hostPath": ["path": "/data"], "volumeMode": "Filesystem"]).isEmpty)
    #expect(paths(["csi": ["driver": "d"], "volumeMode": "Block"]).isEmpty)
    #expect(paths(["nfs": [:], "mountOptions": ["ro"]]).isEmpty)
    #expect(paths(["iscsi": [:], "mountOptions": ["ro"]]) == ["spec.iscsi", "spec.mountOptions"])
    #expect(
        paths(["hostPath": [:], "volumeMode": "Block", "persistentVolumeReclaimPolicy": "Recycle"])
            == ["spec.volumeMode", "spec.persistentVolumeReclaimPolicy"])
}

@Test func `An account that limits its Secrets is told that this is deprecated`() {
    let annotations: JSON = ["kubernetes.io/enforce-mountable-secrets": "true"]
    let account: JSON = ["metadata": ["annotations": annotations]]
    #expect(Strategy.warnings(.serviceAccount, account, old: nil).count == 1)
    #expect(Strategy.warnings(.serviceAccount, ["metadata": [:]], old: nil).isEmpty)
}

@Test func `A relabelling policy and options for Windows get a warning`() {
    let context: JSON = [
        "seLinuxChangePolicy": "Recursive", "windowsOptions": ["runAsUserName": "a"],
    ]
    let containers: JSON = [
        ["securityContext": ["windowsOptions": [:]]],
        ["securityContext": ["windowsOptions": ["hostProcess": false]]],
    ]
    let pod: JSON = ["spec": ["securityContext": context, "containers": containers]]
    let paths = [
        "spec.securityContext.seLinuxChangePolicy", "spec.securityContext.windowsOptions",
        "spec.containers[1].securityContext.windowsOptions",
    ]
    #expect(
        Strategy.warnings(.pod, pod, old: nil)
            == paths.map { "\($0): is not implemented by Martlet" })
}

private func warnedPaths(_ kind: ResourceKind, _ text: String) throws -> [String] {
    Strategy.warnings(kind, try YAML.parse(Array(text.utf8)), old: nil).map {
        #expect($0.contains("deprecated; use "))
        return String($0.prefix { $0 != ":" })
    }
}

@Test func `A deprecated node label gets a warning wherever it selects nodes`() throws {
    let term = "{matchExpressions: [{key: kubernetes.io/os}, {key: beta.kubernetes.io/os}]}"
    let (required, preferred) = (
        "requiredDuringSchedulingIgnoredDuringExecution",
        "preferredDuringSchedulingIgnoredDuringExecution"
    )
    let pod = """
        spec:
          affinity:
            nodeAffinity:
              \(required): {nodeSelectorTerms: [\(term)]}
              \(preferred): [{preference: \(term)}]
          topologySpreadConstraints: [{topologyKey: beta.kubernetes.io/arch, labelSelector: {}}]
        """
    #expect(
        try warnedPaths(.pod, pod) == [
            "spec.affinity.nodeAffinity.\(required).nodeSelectorTerms[0].matchExpressions[1].key",
            "spec.affinity.nodeAffinity.\(preferred)[0].preference.matchExpressions[1].key",
            "spec.topologySpreadConstraints[0].topologyKey",
        ])
    let volume = "spec: {nodeAffinity: {required: {nodeSelectorTerms: [\(term)]}}}"
    #expect(try warnedPaths(.persistentVolume, volume).count == 1)
    #expect(
        try warnedPaths(.runtimeClass, "scheduling: {nodeSelector: {beta.kubernetes.io/os: a}}")
            == ["scheduling.nodeSelector[beta.kubernetes.io/os]"])
    let storage = "allowedTopologies: [{matchLabelExpressions: [{key: beta.kubernetes.io/os}]}]"
    #expect(try warnedPaths(.storageClass, storage).count == 1)
}

@Test func `A deprecated annotation of a pod gets a warning unless its field is set`() throws {
    let job = """
        spec:
          template:
            metadata:
              annotations:
                scheduler.alpha.kubernetes.io/critical-pod: ""
                seccomp.security.alpha.kubernetes.io/pod: runtime/default
                container.apparmor.security.beta.kubernetes.io/a: unconfined
                container.apparmor.security.beta.kubernetes.io/b: unconfined
            spec:
              securityContext: {seccompProfile: {type: RuntimeDefault}}
              containers:
              - {name: a}
              - {name: b, securityContext: {appArmorProfile: {type: Unconfined}}}
        """
    let keys = [
        "scheduler.alpha.kubernetes.io/critical-pod",
        "container.apparmor.security.beta.kubernetes.io/a",
    ]
    #expect(try warnedPaths(.job, job) == keys.map { "spec.template.metadata.annotations[\($0)]" })
}

@Test func `A pod's AppArmor annotation gets a warning although it has set the field`() throws {
    let key = "container.apparmor.security.beta.kubernetes.io/a"
    let pod = """
        metadata: {annotations: {\(key): unconfined}}
        spec: {containers: [{name: a, securityContext: {appArmorProfile: {type: Unconfined}}}]}
        """
    #expect(try warnedPaths(.pod, pod) == ["metadata.annotations[\(key)]"])
}

@Test func `Deprecated parts of Services, endpoints and claims get a warning`() throws {
    let service = """
        metadata: {annotations: {service.kubernetes.io/topology-aware-hints: auto}}
        spec: {type: ClusterIP, externalIPs: [192.0.2.1], trafficDistribution: PreferClose}
        """
    #expect(try warnedPaths(.service, service).count == 3)
    #expect(try warnedPaths(.service, "spec: {trafficDistribution: PreferSameZone}").isEmpty)
    #expect(try warnedPaths(.endpointSlice, "addressType: FQDN") == ["addressType"])
    let claim = "metadata: {annotations: {volume.beta.kubernetes.io/storage-class: a}}"
    #expect(try warnedPaths(.persistentVolumeClaim, claim).count == 1)
}
