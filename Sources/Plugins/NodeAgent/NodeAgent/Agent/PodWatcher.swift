import AgentCore
import Basics
import Documents
import Host
import Kinds
import Objects
import PodRules
import Store

/// Lists and watches the pods bound to this node. The gate on the API port may show no others;
/// where it shows all, the rest is dropped here.
struct PodWatcher: Sendable {
    let store: any Store
    let nodeName: String
    let mailbox: Mailbox<AgentMessage>
    let mirrors: MirrorPods
    let isServerAway: Locked<Bool>
    /// Is given each list before any of its pods can start.
    let onList: @Sendable ([Object]) async -> Void

    func run() async {
        while !Task.isCancelled {
            do throws(StoreError) {
                try await watch(from: try await list() + 1)
            } catch {
                try? await Task.sleep(for: .milliseconds(300))
            }
        }
    }

    private func list() async throws(StoreError) -> Int64 {
        mailbox.post(.input(.listing))
        let response: RangeResponse
        do {
            response = try await store.range(RangeRequest(ResourceKind.pod.prefix(namespace: nil)))
        } catch {
            isServerAway.withLock { $0 = true }
            throw error
        }
        isServerAway.withLock { $0 = false }
        var uids: Set<String> = []
        let pods: [Object] = response.keyValues.compactMap(own)
        await onList(pods)
        func isAdmitted(_ pod: Object) -> Bool { pod.status["startTime"] != nil }
        // New pods must fit beside those that were admitted before.
        for pod in pods.filter(isAdmitted) + pods.filter({ !isAdmitted($0) }) {
            uids.insert(pod.uid)
            post(pod)
        }
        mirrors.checkAll()
        mailbox.post(.input(.listed(uids: uids)))
        return response.revision
    }

    private func watch(from revision: Int64) async throws(StoreError) {
        let request = WatchRequest(ResourceKind.pod.prefix(namespace: nil), startRevision: revision)
        let stream = store.watch(request)
        defer { stream.cancel() }
        while !Task.isCancelled {
            let batch = try await withTaskCancellationHandler {
                await withCheckedContinuation { continuation in
                    stream.next(bytesMax: 1 << 20) { continuation.resume(returning: $0) }
                }
            } onCancel: {
                stream.cancel()
            }.get()
            for event in batch.events {
                switch event.kind {
                case .put: if let pod = own(event.keyValue) { post(pod) }
                case .delete:
                    mirrors.storeChanged(event.keyValue.key, isMirror: false)
                    mailbox.post(.input(.podGone(key: event.keyValue.key)))
                }
            }
        }
    }

    private func post(_ pod: Object) {
        guard StaticPod.mirrored(by: pod) != nil else { return mailbox.post(.input(.pod(pod))) }
        mirrors.storeChanged(pod.key, isMirror: true)
    }

    private func own(_ keyValue: KeyValue) -> Object? {
        guard let pod = try? Object.decode(keyValue),
            pod.spec["nodeName"]?.stringValue == nodeName
        else { return nil }
        return pod
    }
}
