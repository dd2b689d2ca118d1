import Dispatch
import Host
import PodRuntime

/// The mount points of this process. Reading them never touches a file system, which could hang.
enum MountTable {
    /// Blocking.
    static func contains(_ path: String) throws -> Bool {
        var escaped: String = path
        for (plain, code) in [("\\", "134"), (" ", "040"), ("\t", "011"), ("\n", "012")] {
            escaped = escaped.replacing(plain, with: "\\" + code)
        }
        let lines: [ArraySlice<UInt8>] = try Files.read("/proc/self/mountinfo", bytesMax: .max)
            .split(separator: 0x0a)
        return lines.contains { line in
            line.split(separator: 0x20, maxSplits: 5).dropFirst(4).first?
                .elementsEqual(escaped.utf8) == true
        }
    }
}

/// Works on a mounted volume outside the agent's few threads, because the volume may be huge or
/// its server gone. If the task is cancelled, the work is abandoned.
func onOwnThread<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async throws -> Value {
    let result = Watched<[Value]>([])
    DispatchQueue.global().async {
        let value: Value = body()
        result.update { $0 = [value] }
    }
    await result.wait { !$0.isEmpty }
    guard let value: Value = result.value.first else { throw CancellationError() }
    return value
}
