import Basics
import Documents
import Ingress
import Kinds
import Objects
import Reconciling
import Views

func object(_ kind: ResourceKind, _ name: String, _ json: JSON) -> Object {
    var json = json
    json["metadata"] = [
        "name": .string(name), "namespace": .string(kind.isNamespaced ? "n" : ""),
        "uid": .string(kind.kind + name),
    ]
    return Object(kind: kind, json: json, revision: 1)
}

func backend(_ service: String, port: JSON = ["number": 80]) -> JSON {
    ["service": ["name": .string(service), "port": port]]
}

func rule(_ host: String, _ path: String, _ service: String, type: String = "Prefix") -> JSON {
    let entry: JSON = [
        "path": .string(path), "pathType": .string(type), "backend": backend(service),
    ]
    return ["host": .string(host), "http": ["paths": [entry]]]
}

func ingress(_ name: String, _ spec: JSON) -> Object { object(.ingress, name, ["spec": spec]) }

func service(_ name: String, appProtocol: String = "http") -> Object {
    let port: JSON = ["name": "web", "port": 80, "appProtocol": .string(appProtocol)]
    return object(.service, name, ["spec": ["ports": [port]]])
}

func slice(of service: String, port: Int, conditions: JSON = [:]) -> Object {
    let ports: JSON = [
        ["name": "other", "port": 1], ["name": "web", "port": .integer(Int64(port))],
    ]
    let endpoint: JSON = ["addresses": ["127.0.0.1"], "conditions": conditions]
    var slice = object(
        .endpointSlice, "\(service)-\(port)", ["ports": ports, "endpoints": [endpoint]])
    slice.setLabel("kubernetes.io/service-name", service)
    return slice
}

func makePlan(_ objects: [Object]) -> RoutePlan {
    var view = ClusterView(kinds: RoutePlan.kinds)
    _ = view.reset(to: objects, revision: 1)
    return RoutePlan(view)
}

extension RoutePlan {
    /// The name of the Service that gets the request.
    func target(_ host: String, _ path: String) -> String? {
        router.route(host: host, path: Bytes(path.utf8)).map {
            String(router.backends[$0].name.dropFirst(2).prefix { $0 != ":" })
        }
    }
}
