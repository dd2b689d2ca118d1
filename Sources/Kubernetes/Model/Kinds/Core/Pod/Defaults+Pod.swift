import Documents
import Objects
import PodRules

extension Defaults {
    /// What pods get beyond the templates that they are made from.
    static func applyPod(_ pod: inout JSON) {
        pod.update("spec") { spec in
            applyPodSpec(&spec)
            set(&spec, "enableServiceLinks", true)
            if (spec["terminationGracePeriodSeconds"]?.intValue ?? 0) < 0 {
                spec["terminationGracePeriodSeconds"] = 1
            }
            for key in ["containers", "initContainers"] {
                spec.updateEach(key) {
                    guard lacksRequests($0["resources"]) else { return }
                    $0.update("resources") { $0.fill("requests", from: $0["limits"]) }
                }
            }
            applyHostPorts(&spec)
            PodResources.applyDefaults(&spec)
        }
        pod.updatePresent("status") { status in
            if let address = status["podIP"], status["podIPs"]?[0]?["ip"] != address {
                status["podIPs"] = [["ip": address]]
            }
            status["podIP"] = status["podIPs"]?[0]?["ip"]
        }
    }

    private static func lacksRequests(_ resources: JSON?) -> Bool {
        guard let limits: JSONObject = resources?["limits"]?.objectValue else { return false }
        let requests: JSON? = resources?["requests"]
        return limits.contains { requests?[$0.key] == nil }
    }

    /// On the host network every container port is a host port.
    private static func applyHostPorts(_ spec: inout JSON) {
        guard spec["hostNetwork"] == true else { return }
        for key in ["containers", "initContainers"] {
            spec.updateEach(key) {
                $0.updateEach("ports") { $0["hostPort"] = $0["hostPort"] ?? $0["containerPort"] }
            }
        }
    }

    /// Earlier releases stored host ports in templates too. Omitting them is not a new template.
    static func keepStoredHostPorts(_ workload: inout JSON, old: JSON) {
        guard var spec = workload.path("spec", "template", "spec"), spec["hostNetwork"] == true,
            var stored = old.path("spec", "template", "spec")
        else { return }
        applyHostPorts(&spec)
        applyPodSpec(&stored)
        if spec == stored { workload.set(spec, at: "spec", "template", "spec") }
    }

    static func applyPodTemplate(_ template: inout JSON) {
        template.fill(["metadata": [:]])
        template.update("spec", applyPodSpec)
    }

    static func applyPodSpec(_ spec: inout JSON) {
        set(&spec, "dnsPolicy", "ClusterFirst")
        set(&spec, "restartPolicy", "Always")
        set(&spec, "terminationGracePeriodSeconds", 30)
        set(&spec, "schedulerName", "default-scheduler")
        set(&spec, "securityContext", [:])
        if let account: JSON = spec["serviceAccountName"] ?? spec["serviceAccount"] {
            spec["serviceAccountName"] = account
            spec["serviceAccount"] = account
        }
        for key in Field.containerLists { spec.updateEach(key, applyContainer) }
        roundResources(&spec, "overhead")
        spec.updatePresent("resources") { roundResources(&$0, "requests", "limits") }
        spec.updateEach("volumes", applyVolume)
    }

    private static func applyContainer(_ container: inout JSON) {
        set(&container, "terminationMessagePath", "/dev/termination-log")
        set(&container, "terminationMessagePolicy", "File")
        let image: String = container.text(at: "image")
        set(&container, "imagePullPolicy", pullPolicy(ofImage: image))
        set(&container, "resources", [:])
        let resources: JSON? = container["resources"]
        if !isRounded(resources?["requests"]) || !isRounded(resources?["limits"]) {
            container.update("resources") { roundResources(&$0, "requests", "limits") }
        }
        container.updateEach("ports") { set(&$0, "protocol", "TCP") }
        for key in ["livenessProbe", "readinessProbe", "startupProbe"]
        where container[key] != nil {
            container.update(key, applyProbe)
        }
        for key in ["postStart", "preStop"] where container.path("lifecycle", key) != nil {
            container.update("lifecycle") { $0.update(key, applyHTTPGet) }
        }
        guard container.items(at: "env").contains(where: { $0["valueFrom"] != nil }) else { return }
        container.updateEach("env") { variable in
            guard variable["valueFrom"] != nil else { return }
            variable.update("valueFrom", applyFieldSource)
        }
    }

    /// `latest`, named or implied, is always pulled. A digest is not a tag.
    private static func pullPolicy(ofImage image: String) -> JSON {
        let bytes: [UInt8] = Array(image.utf8)
        let (slash, colon) = (UInt8(ascii: "/"), UInt8(ascii: ":"))
        let nameEnd: Int = bytes.firstIndex(of: UInt8(ascii: "@")) ?? bytes.count
        var end: Int = nameEnd
        while end > 0, bytes[end - 1] == slash { end -= 1 }
        var start: Int = end
        while start > 0, bytes[start - 1] != slash { start -= 1 }
        while start < end, bytes[start] == colon { start += 1 }
        let repository: ArraySlice<UInt8> = bytes[start..<end].prefix { $0 != colon }
        let tag: ArraySlice<UInt8> = bytes[repository.endIndex..<end].dropFirst()
        func isEdge(_ byte: UInt8) -> Bool { byte &- 0x61 < 26 || byte &- 0x30 < 10 }
        // A malformed reference has no tag.
        guard tag.isEmpty ? nameEnd == bytes.count : tag.elementsEqual("latest".utf8),
            isEdge(repository.first ?? 0), isEdge(repository.last ?? 0),
            !repository.contains(where: { $0 &- 0x41 < 26 }),
            bytes[0] != slash, bytes[0] != UInt8(ascii: "."),
            TextRules.consists(image, ofAlphanumericsOr: "._-/:@[]")
        else { return "IfNotPresent" }
        return "Always"
    }

    private static func applyProbe(_ probe: inout JSON) {
        for (key, value) in [
            ("timeoutSeconds", 1), ("periodSeconds", 10), ("successThreshold", 1),
            ("failureThreshold", 3),
        ] where (probe[key]?.intValue ?? 0) == 0 {
            probe[key] = .integer(Int64(value))
        }
        applyHTTPGet(&probe)
        if probe["grpc"] != nil, probe.path("grpc", "service") == nil {
            probe.set("", at: "grpc", "service")
        }
    }

    private static func applyHTTPGet(_ handler: inout JSON) {
        guard handler["httpGet"] != nil else { return }
        handler.update("httpGet") { get in
            set(&get, "path", "/")
            set(&get, "scheme", "HTTP")
        }
    }

    private static func applyFieldSource(_ source: inout JSON) {
        source.updatePresent("fileKeyRef") { $0.fill(["optional": false]) }
        if source["fieldRef"] != nil {
            source.update("fieldRef") { set(&$0, "apiVersion", "v1") }
        }
        if source["resourceFieldRef"] != nil {
            source.update("resourceFieldRef") { set(&$0, "divisor", "0") }
        }
    }

    private static func applyVolume(_ volume: inout JSON) {
        if PodAdditions.isTokenVolume(volume) { return }
        if volume.objectValue?.members.allSatisfy({ $0.key == "name" }) ?? false {
            volume["emptyDir"] = [:]
        }
        for key in ["secret", "configMap", "downwardAPI", "projected"] where volume[key] != nil {
            volume.update(key) { source in
                set(&source, "defaultMode", 0o644)
                source.updateEach("items", applyFieldSource)
                source.updateEach("sources", applyProjection)
            }
        }
        applyVolumeSource(&volume)
        volume.updatePresent("image") {
            $0.fill(["pullPolicy": pullPolicy(ofImage: $0.text(at: "reference"))])
        }
        volume.updatePresent("ephemeral") {
            $0.updatePresent("volumeClaimTemplate") { $0.update("spec", applyClaimSpec) }
        }
    }

    private static func applyProjection(_ source: inout JSON) {
        if source["serviceAccountToken"] != nil {
            source.update("serviceAccountToken") { set(&$0, "expirationSeconds", 3600) }
        }
        if source["downwardAPI"] != nil {
            source.update("downwardAPI") { $0.updateEach("items", applyFieldSource) }
        }
    }
}
