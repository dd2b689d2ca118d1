import Basics
import CRecorder
import Glibc
import Keyspace
import ReplicaCore

/// A line on standard output, at once.
func say(_ text: String) {
    let bytes = Bytes("\(text)\n".utf8)
    _ = unsafe bytes.withUnsafeBytes { unsafe write(STDOUT_FILENO, $0.baseAddress, $0.count) }
}

/// Records replicas at work and tries power cuts: `crash-images [--images N] [--seed S]
/// [--writes N] [--directory DIR]`. Exit 0 if every image opens and no acknowledged write is lost,
/// and if the learner that was recorded had a wrong state at least once.
struct CrashImages {
    var images = 20_000
    var seed: UInt64 = 1
    var writes = 240
    var directory = "/dev/shm/martlet-crash-images-\(getpid())"

    private var operations = 0
    private var tried = 0
    private var exhaustive = 0
    private var duringCommits: Int = 0
    private var rolledBack: Int = 0
    private var lost = 0
    private var unopenable = 0

    init(_ arguments: [String]) {
        var rest = arguments.dropFirst()
        while let flag = rest.popFirst() {
            let value = rest.popFirst() ?? ""
            switch (flag, Int(value)) {
            case ("--images", let number?): images = number
            case ("--seed", let number?): seed = UInt64(number)
            case ("--writes", let number?): writes = number
            case ("--directory", _): directory = value
            #if MUTANTS
                case ("--mutant", let number?):
                    unsafe Mutant.active = Mutant(rawValue: UInt8(clamping: number))
                    say("\(Mutant.marker), mutant \(number)")
            #endif
            default:
                say("usage: crash-images [--images N] [--seed S] [--writes N] [--directory DIR]")
                exit(2)
            }
        }
    }

    mutating func run() throws(ReplicaFailure) -> Int32 {
        try FileSystem.makeDirectory(directory)
        var workload = Workload(seed: seed, writes: writes)
        let client = Client(workload.commands, seed: seed)
        try record(client, &workload)
        try tryAll(client, workload, imagesMax: images / 2)
        let leader = try Leader(workload.commands, in: directory + "/leader", seed: seed)
        try record(leader, &workload)
        try tryAll(leader, workload, imagesMax: images)
        for path in ["/leader", "/image", ""] { Self.removeAll(directory + path) }
        say(
            "\(tried) images of \(operations) operations and \(writes) writes"
                + " to \(client.scene) and to \(leader.scene), whose state was wrong"
                + " \(leader.wrongStates.count) times"
                + " (\(exhaustive) of all subsets of few sectors,"
                + " \(duringCommits) during a commit, \(rolledBack) within a large change),"
                + " seed \(seed): \(lost) lost, \(unopenable) unopenable")
        guard !leader.wrongStates.isEmpty else {
            say("no wrong state was recorded: it takes more writes")
            return 1
        }
        guard duringCommits > 0, rolledBack > 0 else {
            say("no power cut met a commit or a large change: it takes more writes or images")
            return 1
        }
        return lost + unopenable == 0 ? 0 : 1
    }

    private func record(
        _ writer: any Writer, _ workload: inout Workload
    ) throws(ReplicaFailure) {
        let path = directory + "/run"
        try FileSystem.makeDirectory(path)
        unsafe recorder_start(path)
        try workload.run(writer, in: path)
        recorder_stop()
        say("\(writer.scene): \(LogSyncs.summary())")
        var recording = Recording()
        while recording.position < recording.count { recording.advance() }
        try recording.root.check(against: path)
        Self.removeAll(path)
    }

    /// - Parameter imagesMax: how many there are to be in the end, with those tried before.
    private mutating func tryAll(
        _ writer: any Writer, _ workload: Workload, imagesMax: Int
    ) throws(ReplicaFailure) {
        var recording = Recording()
        operations += recording.count
        var random = SeededRandom(seed: seed &+ 99)
        while recording.position < recording.count {
            recording.advance()
            let open = recording.openSectors()
            if open > 0, open <= 7 {
                for subset in 0..<(UInt64(1) << UInt64(open)) {
                    exhaustive += 1
                    let choice = Choice(
                        subset: subset, random: SeededRandom(seed: random.next()))
                    try tryOne(recording, writer, workload, choice)
                }
            }
            // As many by chance as bring the whole to what was asked for. No step of a commit
            // goes without one.
            let left = max(0, imagesMax - tried)
            let rest = recording.count - recording.position + 1
            for _ in 0..<max((left + rest - 1) / rest, recording.isInCommit ? 1 : 0) {
                let choice = Choice(random: SeededRandom(seed: random.next()))
                try tryOne(recording, writer, workload, choice)
            }
        }
    }

    private mutating func tryOne(
        _ recording: Recording, _ writer: any Writer, _ workload: Workload, _ choice: Choice
    ) throws(ReplicaFailure) {
        tried += 1
        let path = directory + "/image"
        Self.removeAll(path)
        var choice = choice
        try lay(recording.root, at: path, &choice)
        if recording.isInCommit { duringCommits += 1 }
        if (try? UnfinishedChange.exists(in: path + "/keyspace")) == true { rolledBack += 1 }
        do throws(ReplicaFailure) {
            let replica = try writer.start(in: path, acknowledged: recording.acknowledged)
            defer { replica.abandon() }
            guard let keyspace = replica.keyspace else {
                throw ReplicaFailure(nil, "there is no keyspace")
            }
            if let reason = workload.check(keyspace, acknowledged: recording.acknowledged)
                ?? writer.check(replica, acknowledged: recording.acknowledged)
            {
                lost += 1
                report(writer, recording, reason)
            }
        } catch {
            unopenable += 1
            report(writer, recording, "\(error)")
        }
    }

    private func report(_ writer: any Writer, _ recording: Recording, _ reason: String) {
        guard lost + unopenable <= 10 else { return }
        say("image \(tried), \(writer.scene) after operation \(recording.position): \(reason)")
    }

    private func lay(
        _ node: DiskNode, at path: String, _ choice: inout Choice
    ) throws(ReplicaFailure) {
        try FileSystem.makeDirectory(path)
        for (name, child) in node.survivors(&choice) {
            let place = path + "/" + name
            if child.isDirectory {
                try lay(child, at: place, &choice)
                continue
            }
            let descriptor = unsafe open(place, O_WRONLY | O_CREAT | O_TRUNC, 0o600)
            guard descriptor >= 0 else { throw FileSystem.failure("cannot make", place) }
            defer { close(descriptor) }
            let content = child.image(&choice)
            try FileSystem.write(content.bytes, to: descriptor, place)
            guard ftruncate(descriptor, off_t(content.size)) == 0 else {
                throw FileSystem.failure("cannot lengthen", place)
            }
        }
    }

    /// A replica's directory has two levels.
    private static func removeAll(_ path: String) {
        for name in (try? FileSystem.names(in: path)) ?? [] {
            let place = path + "/" + name
            if (try? FileSystem.names(in: place)) != nil { try? FileSystem.removeTree(place) }
            try? FileSystem.remove(place)
        }
        try? FileSystem.removeTree(path)
    }
}

var program = CrashImages(CommandLine.arguments)
do {
    exit(try program.run())
} catch {
    say("crash-images: \(error)")
    exit(2)
}
