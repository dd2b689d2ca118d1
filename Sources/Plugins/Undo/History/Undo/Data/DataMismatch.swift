import Documents
import Objects
package import Rewinding

/// A setting that an undo takes back, while the data that has followed it stays.
package struct DataMismatch: Sendable {
    /// A part of an object.
    enum Setting: Sendable {
        case mounts
        case image(container: String)
        /// The image, in those versions that mount one of these places.
        case imageAt(Set<String>, container: String)
        case keys(Set<String>)
        case variables(Set<String>)
        case spec
    }

    /// The workload, Secret or Job that the warning is about.
    package let name: ObjectName
    /// Continues a sentence that starts with the name. It holds no secret value.
    package let text: String
    /// The claims with the data, as far as they are known.
    var claims: [String] = []
    /// The object after the undo, or without a setting, as it was last.
    let target: Object
    /// Nil if the change was the creation of the object.
    let setting: Setting?
    /// Whether the present value has never taken effect, as with an image that cannot be pulled.
    /// The warning then holds only if there was another value in between.
    package var isUntried: Bool = false

    init(_ target: Object, _ setting: Setting?, claims: [String], _ text: String) {
        (name, self.target, self.setting) = (ObjectName(target), target, setting)
        (self.claims, self.text) = (claims, text)
    }

    /// Whether it holds only if the history shows another value of the setting.
    package var needsHistory: Bool { if case .imageAt? = setting { true } else { false } }

    /// The setting in one version of the object.
    func value(in version: Object) -> Set<String> {
        func pairs(_ keys: Set<String>, _ values: [String: String]) -> Set<String> {
            Set(keys.compactMap { key in values[key].map { "\(key)=\($0)" } })
        }
        return switch setting {
        case .mounts?: Set(Workload(version).mounts.map { "\($0.shown) \($0.path)" })
        case .image(let container)?: pairs([container], Workload(version).images)
        case .imageAt(let places, let container)?:
            pairs(
                [container],
                Workload(
                    places.isDisjoint(with: Workload(version).mounts.map(\.shown))
                        ? target : version
                ).images)
        case .keys(let keys)?: pairs(keys, version.texts)
        case .variables(let names)?: pairs(names, Workload(version).variables)
        case .spec?: [version.spec.description]
        case nil: []
        }
    }
}
