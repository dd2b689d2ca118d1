import Basics
import Crypto
import Documents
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
    /// False if the last `read` met something unreadable or empty, which may define any pod.
    private(set) var isComplete: Bool = false
    private var readFailures: Set<String> = []

    init(path: String, nodeName: String) {
        self.path = path
        self.nodeName = nodeName
    }

    /// Returns the pods, and reports each change that is not valid. What cannot be read keeps its
    /// last pod. Blocking.
    mutating func read(warn: (String) -> Void) -> [Object] {
        var failures: Set<String> = []
        var names: [String] = files.keys.sorted()
        do {
            names = try Files.entriesIfPresent(path).filter { name in
                !name.hasPrefix(".") && UserFile.isManifest(name)
            }
        } catch {
            failures.insert(error.description)
        }
        files = files.filter { names.contains($0.key) }
        var pods: [Object] = []
        for name in names {
            var isChanged: Bool = false
            do throws(FileError) { isChanged = try update(name, warn) } catch {
                failures.insert(error.description)
            }
            guard let pod = files[name]?.pod else { continue }
            if !pods.contains(where: { $0.key == pod.key }) {
                pods.append(pod)
            } else if isChanged {
                warn("\(path)/\(name): another file defines the pod \(pod.name)")
            }
        }
        for failure in failures.subtracting(readFailures).sorted() { warn(failure) }
        readFailures = failures
        isComplete = failures.isEmpty && !files.values.contains { $0.contents.isEmpty }
        return pods
    }

    /// Returns whether the file has changed.
    private mutating func update(_ name: String, _ warn: (String) -> Void) throws(FileError) -> Bool
    {
        let contents: Bytes = try Files.read(path + "/" + name, bytesMax: 1 << 20)
        guard contents != files[name]?.contents else { return false }
        var pod: Object? = files[name]?.pod
        do {
            pod = try StaticPod.parse(contents, node: nodeName, now: .now(), hash: Self.hash)
        } catch {
            let problem: String = (error as? APIError)?.message ?? "\(error)"
            warn("\(path)/\(name): \(problem)\(UserDocument.remark(on: contents))")
        }
        files[name] = (contents, pod)
        return true
    }

    private static func hash(_ bytes: Bytes) -> String {
        let digest = Bytes(SHA256.hash(data: bytes))
        return digest.prefix(16).map { PodNetwork.hexadecimal(UInt64($0), digits: 2) }.joined()
    }
}
