import Glibc
import Simulator

/// A running worker and what it printed.
final class WorkerProcess {
    let seeds: Range<UInt64>
    private let process: OwnProcess
    let output: Int32
    /// The beginning of a line.
    private var text: [UInt8] = []
    private var said: [(seed: UInt64, text: Substring)] = []
    /// Of the last line of a trace.
    private(set) var lastStep: Int = 0
    private let echoes: Bool

    /// Starts this program again for some seeds; nil if the system refuses.
    init?(first: UInt64, count: UInt64, arguments: [String], echoes: Bool) {
        var pipe: [Int32] = [0, 0]
        guard unsafe Glibc.pipe(&pipe) == 0 else { return nil }
        for end in pipe { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        defer { Glibc.close(pipe[1]) }
        let words: [String] = ["--worker", "--first-seed", "\(first)", "--seeds", "\(count)"]
        guard let process = OwnProcess(arguments: words + arguments, output: pipe[1]) else {
            Glibc.close(pipe[0])
            return nil
        }
        seeds = first..<first + count
        self.process = process
        self.echoes = echoes
        output = pipe[0]
    }

    /// Takes what there is to read. Returns false at the end.
    func read() -> Bool {
        var buffer = [UInt8](repeating: 0, count: 65536)
        let count = unsafe Glibc.read(output, &buffer, buffer.count)
        guard count > 0 else { return false }
        text += buffer[..<count]
        guard let end = text.lastIndex(of: 0x0a) else { return true }
        if echoes { _ = unsafe Glibc.write(1, text, end + 1) }
        for line in text[..<end].split(separator: 0x0a) {
            take(Substring(decoding: line, as: UTF8.self))
        }
        text.removeSubrange(...end)
        return true
    }

    /// Ends the process without a result.
    func cancel() {
        kill(process.id, SIGKILL)
        _ = wait()
    }

    /// Waits for the end. Returns the exit code, or 127 if a signal ended the process.
    func wait() -> Int32 {
        Glibc.close(output)
        defer { ScratchDirectory.remove("/dev/shm/" + Worker.scratchName(process.id)) }
        return process.wait().code
    }

    /// What was said of each seed that began; empty for one that did not end, and for the first one
    /// that did not even begin, if all before it are good.
    var results: [(seed: UInt64, text: Substring)] {
        var results = said
        let next = results.last.map { $0.seed + 1 } ?? seeds.lowerBound
        let isGood = results.last.map { Report(line: $0.text) != nil } ?? true
        if isGood, seeds.contains(next) { results.append((next, "")) }
        return results
    }

    var seedsEnded: Int { said.count { !$0.text.isEmpty } }

    private func take(_ line: Substring) {
        if line.hasPrefix(Worker.seedPrefix),
            let seed = UInt64(line.dropFirst(Worker.seedPrefix.count))
        {
            said.append((seed, ""))
        } else if line.hasPrefix(Worker.resultPrefix), !said.isEmpty {
            said[said.count - 1].text = line.dropFirst(Worker.resultPrefix.count)
        } else if let step = Int(line.prefix { $0 != " " }) {
            lastStep = step
        }
    }
}
