import AgentCore
import Basics
import Crypto
import Host
import Objects
import PodRuntime

/// The names under /var/log from which log collectors learn whose a log is.
enum LogNames {
    private static let bytesMax: Int = 255

    /// `NAMESPACE_POD_UID`. A pod name that would make it too long is cut.
    static func folder(namespace: String, pod: String, uid: String) -> String {
        let room: Int = bytesMax - namespace.utf8.count - uid.utf8.count - 2
        return "\(namespace)_\(pod.prefix(max(1, room)))_\(uid)"
    }

    /// `POD_NAMESPACE_CONTAINER-ID.log`. Collectors expect an id of 64 hexadecimal digits.
    static func link(namespace: String, pod: String, container: String, id: String) -> String {
        let isPlain: Bool = id.utf8.count == 64 && id.allSatisfy(\.isHexDigit)
        let digits: String = isPlain ? id : Bytes(SHA256.hash(data: Bytes(id.utf8))).hex
        let rest: String = "_\(namespace)_\(container)-\(digits).log"
        return pod.prefix(max(1, bytesMax - rest.utf8.count)) + rest
    }
}

/// A failure here only keeps collectors from finding a log, so the pod runs all the same.
extension NodeAgent {
    /// Puts a pod's logs in the node's log folder, also those that an earlier release began.
    func publishLogs(of pod: Object) async {
        let containers: [RuntimeContainer] = await runtime.listContainers(sandbox: pod.uid)
        try? await runtime.host.blocking {
            self.makeLogFolder(of: pod)
            for container in containers {
                self.linkLog(of: pod, container.name, attempt: container.attempt, id: container.id)
            }
        }
    }

    /// Blocking.
    func makeLogFolder(of pod: Object) {
        let name: String = LogNames.folder(namespace: pod.namespace, pod: pod.name, uid: pod.uid)
        do {
            try runtime.host.pod(pod.uid).publishLogs(in: "\(logRoot)/pods/\(name)")
        } catch {
            warnOfLogFolder(error, pod)
        }
    }

    /// Blocking.
    func linkLog(of pod: Object, _ container: String, attempt: Int, id: String) {
        let name: String = LogNames.link(
            namespace: pod.namespace, pod: pod.name, container: container, id: id)
        do {
            try runtime.host.pod(pod.uid).publishLog(
                container: container, attempt: attempt, as: name)
        } catch {
            warnOfLogFolder(error, pod)
        }
    }

    private func warnOfLogFolder(_ error: FileError, _ pod: Object) {
        let message: String = "log collectors will not find this pod's logs: \(error)"
        events.record(PodEvent("FailedLogFolder", message, isWarning: true), pod: pod)
    }
}
