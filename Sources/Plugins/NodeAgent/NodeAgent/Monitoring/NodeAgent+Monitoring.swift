import AgentCore
import Basics
import Documents
import HTTP
import Host
package import Objects
import PodRuntime
import Resources

extension NodeAgent {
    /// Serves the kubelet's read-only paths. Returns false if the request is for none of them.
    func serveMonitoring(_ head: HTTPRequestHead, _ writer: HTTPResponseWriter) async -> Bool {
        guard head.method == "GET" else { return false }
        let path: String = head.path.split(separator: "/").joined(separator: "/")
        func respond(_ status: Int, _ type: String, _ body: Bytes) {
            writer.respond(
                status: status, headers: HTTPHeaders([("content-type", type)]), body: body)
        }
        do {
            if let json = try await monitoringDocument(path, query: head.query) {
                respond(200, "application/json", json.bytes())
            } else if let text = try await monitoringText(path) {
                respond(200, "text/plain; version=0.0.4; charset=utf-8", Bytes(text.utf8))
            } else {
                return false
            }
        } catch {
            respond(500, "text/plain", Bytes("\(error)".utf8))
        }
        return true
    }

    package var currentPods: [Object] {
        knownPods.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value)
    }

    private func monitoringDocument(_ path: String, query: String) async throws -> JSON? {
        func list(_ pods: [Object]) -> JSON {
            let items: JSON = .array(pods.map(\.wireJSON))
            return ["kind": "PodList", "apiVersion": "v1", "metadata": [:], "items": items]
        }
        switch path {
        case "pods": return list(currentPods)
        case "runningpods": return list(try await sampler.sample(currentPods).pods.map(\.pod))
        case "configz":
            var json: JSON = configuration.settings.document(for: try await sampler.supplies())
            json["staticPodPath"] = .string(manifestPath)
            json["clusterDomain"] = .string(configuration.clusterDomain)
            if let dns = configuration.clusterDNS {
                json["clusterDNS"] = [.string(dns.description)]
            }
            return ["kubeletconfig": json]
        case "stats/summary":
            let isBrief: Bool = query.split(separator: "&").contains("only_cpu_and_memory=true")
            var usage: NodeUsage = try await sampler.rated(currentPods)
            if !isBrief { usage = try await sampler.withDisks(usage) }
            return usage.summary(isBrief: isBrief)
        default: return nil
        }
    }

    private func monitoringText(_ path: String) async throws -> String? {
        switch path {
        case "healthz/ping": return "ok"
        case "healthz":
            if let problem = runtime.problem { throw RuntimeError("RuntimeNotReady", problem) }
            return "ok"
        case "metrics/resource": return try await sampler.sample(currentPods).resourceMetrics
        case "metrics/cadvisor":
            return try await sampler.withDisks(sampler.sample(currentPods)).cadvisorMetrics
        case "metrics/probes": return metrics.probeText
        case "metrics/slis":
            var text = MetricsText()
            text.sample(
                "kubernetes_healthcheck", .gauge, "1 if the check passes.",
                labels: "name=\"runtime\",type=\"healthz\"",
                value: runtime.problem == nil ? "1" : "0")
            return text.text
        case "metrics":
            let usage: NodeUsage = try await sampler.withDisks(sampler.sample(currentPods))
            let sources: [(any MetricSource)?] = [
                metrics, ProcessMetrics(), runtime as? any MetricSource, configuration.metrics,
            ]
            var text = MetricsText(of: sources.compactMap { $0 })
            await writeVolumeCounts(to: &text)
            return usage.agentMetrics + text.text
        default: return nil
        }
    }

    /// Only the pod loop knows them. If it hangs, the other series are still served.
    private func writeVolumeCounts(to text: inout MetricsText) async {
        let answer = Watched<VolumeCounts?>(nil)
        mailbox.post(.countVolumes(answer))
        await answer.wait(milliseconds: 2_000) { $0 != nil }
        guard let counts: VolumeCounts = answer.value else { return }
        for (state, count) in [("actual", counts.actual), ("desired", counts.desired)] {
            text.sample(
                "volume_manager_total_volumes", .gauge,
                "Volumes that pods use (desired), and those that are set up (actual).",
                labels: "state=\"\(state)_state_of_world\"", value: "\(count)")
        }
    }
}
