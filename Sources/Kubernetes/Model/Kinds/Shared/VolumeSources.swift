import Documents
import Objects

/// The types of volumes with their required fields. If several are set, the first one counts.
private let sources: KeyValuePairs<String, [String]> = [
    "emptyDir": [], "hostPath": ["path"], "gitRepo": ["repository"],
    "gcePersistentDisk": ["pdName"], "awsElasticBlockStore": ["volumeID"], "secret": ["secretName"],
    "nfs": ["server", "path"], "iscsi": ["targetPortal", "iqn"],
    "glusterfs": ["endpoints", "path"], "flocker": [], "persistentVolumeClaim": ["claimName"],
    "rbd": ["monitors", "image"], "cinder": ["volumeID"], "cephfs": ["monitors"],
    "quobyte": ["registry", "volume"], "downwardAPI": [], "fc": [], "flexVolume": ["driver"],
    "configMap": ["name"], "azureFile": ["secretName", "shareName"],
    "vsphereVolume": ["volumePath"], "photonPersistentDisk": ["pdID"],
    "portworxVolume": ["volumeID"], "azureDisk": ["diskName", "diskURI"],
    "storageos": ["volumeName"], "projected": [], "scaleIO": ["gateway", "system", "volumeName"],
    "local": ["path"], "csi": [], "ephemeral": [], "image": [],
]

extension Defaults {
    /// Defaults of the sources that both pods and PersistentVolumes have.
    static func applyVolumeSource(_ volume: inout JSON) {
        volume.updatePresent("hostPath") { $0.fill(["type": ""]) }
        volume.updatePresent("iscsi") { $0.fill(["iscsiInterface": "default"]) }
        volume.updatePresent("rbd") {
            $0.fill(["pool": "rbd", "user": "admin", "keyring": "/etc/ceph/keyring"])
        }
        volume.updatePresent("scaleIO") {
            $0.fill(["storageMode": "ThinProvisioned", "fsType": "xfs"])
        }
        volume.updatePresent("azureDisk") {
            $0.fill([
                "cachingMode": "ReadWrite", "fsType": "ext4", "readOnly": false, "kind": "Shared",
            ])
        }
    }
}

extension ValidatedField {
    static let volumeTypes: [String] = sources.map(\.key)

    /// A pod's volume or a PersistentVolume's spec.
    func checkVolumeSource(isPersistent: Bool) {
        let found: [(key: String, value: [String])] = sources.filter { json[$0.key] != nil }
        guard let (type, requiredFields) = found.first else {
            return required("must specify a volume type")
        }
        for other in found.dropFirst() {
            self[other.key].forbidden("may not specify more than 1 volume type")
        }
        let source: Field = self[type == "gcePersistentDisk" ? "persistentDisk" : type].holding(
            self[type].json)
        for key in requiredFields { source[key].require() }
        switch type {
        case "emptyDir":
            if let limit: Quantity = source["sizeLimit"].quantity, limit < .zero {
                source["sizeLimit"].forbidden("must not be negative")
            }
        case "hostPath", "local":
            source["path"].check(TextRules.noParentSteps)
            source["type"].oneOf([
                "", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File",
                "FileOrCreate", "Socket",
            ])
        case "secret", "configMap": source.checkKeyFiles()
        case "downwardAPI": source.checkDownwardFiles()
        case "projected": source.checkProjections()
        case "image": source["pullPolicy"].oneOf(["Always", "IfNotPresent", "Never"])
        case "ephemeral":
            guard let template: Field = source["volumeClaimTemplate"].requirePresent() else {
                return
            }
            template["metadata"].checkTemplateMetadata()
            template["spec"].checkClaimSpec()
        case "csi":
            source["driver"].checkDriverName()
            if isPersistent { source["volumeHandle"].require() }
            for key in source.keys where key.hasSuffix("SecretRef") {
                source[key]["name"].require(NameRules.dnsSubdomain)
                if isPersistent { source[key]["namespace"].require(NameRules.dnsLabel) }
            }
        default: source.checkRemoteStorage(type)
        }
    }

    private func checkRemoteStorage(_ type: String) {
        self["partition"].within(0...255)
        self["lun"].within(0...255)
        switch type {
        case "nfs": self["path"].check(TextRules.absolutePath)
        case "gitRepo": self["directory"].check(TextRules.relativePath)
        case "flocker":
            if isEmpty { required("needs datasetName or datasetUUID") }
            if count > 1 { invalid("datasetName and datasetUUID exclude each other") }
            self["datasetName"].check { $0.contains("/") ? ["must not contain '/'"] : [] }
        case "iscsi":
            for name in members(["iqn", "initiatorName"]) {
                name.optional {
                    ["iqn.", "eui.", "naa."].contains($0.prefix(4))
                        ? [] : ["must start with iqn., eui. or naa."]
                }
            }
            if self["chapAuthDiscovery"].isTrue || self["chapAuthSession"].isTrue {
                self["secretRef"].requirePresent()
            }
        case "fc":
            let targets: Field = self["targetWWNs"]
            if self["wwids"].isEmpty {
                targets.require()
            } else {
                targets.present?.invalid("cannot be combined with wwids")
            }
            if targets.exists { self["lun"].requirePresent() }
        case "azureDisk":
            self["cachingMode"].oneOf(["None", "ReadOnly", "ReadWrite"])
            self["kind"].oneOf(["Dedicated", "Managed", "Shared"])
            let prefix: String = self["kind"].text == "Managed" ? "/subscriptions/" : "https://"
            if !self["diskURI"].text.hasPrefix(prefix) {
                self["diskURI"].unsupported(["\(prefix)..."])
            }
        case "quobyte":
            self["registry"].optional {
                $0.contains(":") ? [] : ["must be a list of host:port pairs"]
            }
        case "storageos", "cinder":
            for name in members(["volumeName", "volumeNamespace"]) {
                name.optional(NameRules.dnsLabel)
            }
            self["secretRef"].present?["name"].require()
        default: return  // The other types have only required fields.
        }
    }

    /// The name of a storage or device driver.
    func checkDriverName() {
        require { NameRules.dnsSubdomain($0.lowercased()) }
        atMost(bytes: 63)
    }
}
