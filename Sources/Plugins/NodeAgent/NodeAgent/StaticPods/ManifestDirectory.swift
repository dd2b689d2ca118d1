import Basics
import Crypto
import Host
import Objects
import PodRules
import PodRuntime
import Resources

/// The directory of static pods' manifests.
struct ManifestDirectory: Sendable {
    let path: String
    let nodeName: String
    /// By file name. A file that stops being valid keeps its last pod.
    var files: [String: (contents: Bytes, pod: Object?)] = [:]

    /// Returns the pods, and reports each change that is not valid. Blocking.
    mutating func read(warn: (String) -> Void) -> [Object] {
        let names: [String] = Files.list(path).sorted().filter { name in
            !name.hasPrefix(".") && UserFile.isManifest(name)
        }
        files = files.filter { names.contains($0.key) }
        var pods: [Object] = []
        for name in names {
            let contents: Bytes = UserFile.utf8(
                (try? Files.read(path + "/" + name, bytesMax: 1 << 20)) ?? [])
            let isChanged: Bool = contents != files[name]?.contents
            var pod: Object? = files[name]?.pod
            if isChanged {
                do {
                    pod = try StaticPod.parse(
                        contents, node: nodeName, now: .now(), hash: Self.hash)
                } catch {
                    warn("\(path)/\(name): \((error as? APIError)?.message ?? "\(error)")")
                }
                files[name] = (contents, pod)
            }
            guard let pod else { continue }
            if !pods.contains(where: { $0.key == pod.key }) {
                pods.append(pod)
            } else if isChanged {
                warn("\(path)/\(name): another file defines the pod \(pod.name)")
            }
        }
        return pods
    }

    private static func hash(_ bytes: Bytes) -> String {
        let digest = Bytes(SHA256.hash(data: bytes))
        return digest.prefix(16).map { PodNetwork.hexadecimal(UInt64($0), digits: 2) }.joined()
    }
}
