import Kinds
import Objects
package import Views

extension ObjectID {
    /// Takes each word for a host name, such as `db`, `db.shop.svc` or `db-0.db`, and gives the
    /// Services that it could stand for. Most of them do not exist.
    package static func services(namedIn texts: [String], from home: String) -> [ObjectID] {
        SettingsText.words(in: texts).flatMap { word -> [ObjectID] in
            let labels = word.split(separator: ".").prefix(3).map(String.init)
            return zip(labels, labels.dropFirst() + [home]).map { ObjectID(.service, $1, $0) }
        }
    }

    /// The same for the variables and commands of a pod's containers.
    package static func services(namedBy spec: CoreV1.PodSpec, from home: String) -> [ObjectID] {
        services(namedIn: SettingsText.texts(of: spec), from: home)
    }
}
