import ArgumentParser
import Basics
import Glibc
import Simulator

extension RaftFuzz {
    /// What is searched without `--bounds`. Together they reach every `Milestone`.
    private static let scopes: [String] = [
        "learners=0,changes=0,heartbeats=1,entries=1,crashes=1,stalls=2,snapshots=1",
        "learners=0,changes=0,heartbeats=1,entries=1,snapshots=1,duplicates=1,messages=2",
        "learners=0,changes=0,entries=2,window=1,messages=2",
        "learners=0,changes=0,heartbeats=1,entries=1,reads=1,messages=2",
        "learners=0,changes=0,heartbeats=0,terms=3,timeouts=2,entries=1,crashes=1,messages=2",
        "learners=1,changes=1,crashes=1",
        "voters=5,learners=0,changes=0,heartbeats=1,entries=1,messages=2",
    ]

    /// Runs `--exhaust` in a child process, and returns the exit code.
    func runSearch(_ settings: Worker.Settings) throws -> Int32 {
        let lists: [String] = bounds.isEmpty ? Self.scopes : [bounds.joined(separator: ",")]
        let scopes: [SearchBounds]
        do { scopes = try lists.map { try SearchBounds($0) } } catch {
            throw ValidationError("\(error)")
        }
        guard let calls = RaftCalls(descriptor: callsFile, fatal: fatalCall) else {
            return try conclude(
                Verdict(.crash, "crash: cannot map a file in /dev/shm: errno \(errno)"))
        }
        guard callsFile != nil else { return try superviseSearch(calls) }
        let campaign = SearchCampaign(
            scopes: scopes, minutes: minutes, settings: settings, calls: calls,
            files: try SeedFiles(report: report, history: nil, json: json))
        return campaign.run()
    }

    /// For the verdicts that the searching process cannot give itself.
    private func conclude(_ verdict: Verdict) throws -> Int32 {
        try SeedFiles(report: nil, history: nil, json: json).conclude(verdict)
    }

    private func superviseSearch(_ calls: RaftCalls) throws -> Int32 {
        var hidden: [String] = ["--calls-file", "\(calls.descriptor)"]
        var lastFatal: Int = 0
        fflush(nil)
        while let process = OwnProcess(arguments: hidden + CommandLine.arguments.dropFirst()) {
            let (code, signal) = process.wait()
            guard signal != 0 else { return code }
            guard [SIGILL, SIGTRAP, SIGABRT].contains(signal), calls.current > lastFatal else {
                let advice: String =
                    signal == SIGKILL ? "; if memory ran out, lower the bounds" : ""
                return try conclude(
                    Verdict(code: code, "crash: signal \(signal) ended the search\(advice)"))
            }
            lastFatal = calls.current
            hidden += ["--fatal-call", "\(lastFatal)"]
            Self.complain("Raft crashed; searching again for the path to that step")
        }
        return try conclude(Verdict(.crash, "crash: cannot start a worker process: errno \(errno)"))
    }
}
