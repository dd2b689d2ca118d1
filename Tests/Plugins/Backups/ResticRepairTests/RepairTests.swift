import Basics
import ResticRepair
import Testing

/// `Tests/EndToEnd/Backups/test_repair.py` checks the format against restic itself.
struct RepairTests {
    private func sample(seed: UInt64 = 1, damages: Int = 0) throws -> MemoryRepository {
        var random = SeededRandom(seed: seed)
        let repository = try MemoryRepository(&random)
        for _ in 0..<damages { repository.damage(&random) }
        return repository
    }

    /// After a kill every later change fails too. After a single failure the repair undoes itself.
    @Test(arguments: 0..<12 as Range<UInt64>, [false, true])
    func nothingIsLostWhereverTheRepairEnds(seed: UInt64, isKilled: Bool) throws {
        let repository = try sample(seed: seed, damages: 1 + Int(seed % 3))
        let (start, before) = (repository.files, try repository.blobs().readable)
        func expectNoLoss() throws {
            #expect(try repository.blobs().readable.isSuperset(of: before))
            #expect(start.values.allSatisfy(repository.files.values.contains))
        }
        for end in 1... {
            var step = 0
            repository.files = start
            repository.aroundChange = {
                step += 1
                if step == end || isKilled && step > end { throw Failure() }
            }
            do { try repository.repair() } catch is Failure {}
            try expectNoLoss()
            repository.aroundChange = {}
            try repository.repair()
            try expectNoLoss()
            #expect(try repository.blobs().dangling.isEmpty && repository.ids(in: .locks).isEmpty)
            for folder in [RepositoryFile.Folder.data, .index] {
                #expect(try repository.sums(in: folder).allSatisfy { $0.key == $0.value })
            }
            if step < end { break }
        }
    }

    @Test(arguments: 0..<40 as Range<UInt64>)
    func aFailedProofPutsEverythingBack(seed: UInt64) throws {
        let repository = try sample(seed: seed, damages: 2)
        let (start, before) = (repository.files, try repository.blobs().readable)
        repository.aroundChange = {
            let readable = try repository.blobs().readable
            #expect(readable.isSuperset(of: before))
        }
        do {
            try repository.repair {
                #expect($0.blobs.isSuperset(of: before))
                throw Failure()
            }
        } catch is Failure {}
        #expect(repository.filesInUse == start)
    }

    @Test(arguments: 1...12)
    func aWriteThatTheStorageSpoilsLosesNothing(spoiled: Int) throws {
        let repository = try sample()
        for path in repository.paths.prefix(2) { repository.files[path]?.append(0) }
        let (start, before) = (repository.files, try repository.blobs().readable)
        var count = 0
        repository.onWrite = {
            count += 1
            return count == spoiled ? [] : $0
        }
        try? repository.repair()
        #expect(try repository.blobs().readable == before)
        #expect(try repository.sums(in: .index).allSatisfy { $0.key == $0.value })
        #expect(start.values.allSatisfy(repository.files.values.contains))
    }

    @Test(arguments: 1...2)
    func aFileThatReadsWrongOnlyForAWhileIsLeftAlone(wrongReads: Int) throws {
        let repository = try sample()
        let start = repository.files
        for victim in repository.paths {
            var count = 0
            repository.onRead = { path, bytes in
                if path == victim { count += 1 }
                return path == victim && count <= wrongReads ? [] : bytes
            }
            try? repository.repair()
            #expect(repository.files == start)
        }
    }

    @Test func aReadErrorIsNoDamage() throws {
        let repository = try sample()
        let start = repository.files
        repository.onRead = { if $0.hasPrefix("data") { throw Failure() } else { $1 } }
        #expect(throws: Failure.self) { try repository.repair() }
        #expect(repository.files == start)
    }

    @Test func aLostIndexIsRebuiltAndAPackThatReturnsIsUsedAgain() throws {
        let repository = try sample()
        let (start, all) = (repository.files, try repository.blobs().readable)
        let pack = repository.paths[0]
        repository.files = start.filter { !$0.key.hasPrefix("index") && $0.key != pack }
        try repository.repair()
        repository.files[pack] = start[pack]
        try repository.repair()
        #expect(try repository.blobs().readable == all)
    }

    @Test func onlyAnIntactSpareReplacesAFile() throws {
        let repository = try sample()
        let start = repository.files
        for path in repository.paths { repository.files[path]?[20] ^= 1 }
        try repository.repair(spares: start)
        #expect(repository.filesInUse == start)
        let snapshot = try #require(repository.paths.last)
        repository.files[snapshot] = [1]
        try repository.repair(spares: [snapshot: [2]])
        #expect(repository.files[snapshot] == [1])
    }

    @Test func aBlobThatWasStoredWrongLeavesTheIndex() throws {
        let repository = try sample()
        let entry = try repository.addPack(.data, [100, 101], spoiled: 100)
        repository.add(try repository.key.encode(PackIndex([entry])), to: .index)
        let before = try repository.blobs()
        try repository.repair(suspects: [entry.id])
        let after = try repository.blobs()
        #expect(before.dangling.count == 1 && after.dangling.isEmpty)
        #expect(after.readable == before.readable)
    }

    @Test func anotherProgramsLockOrANewerFormatKeepsTheRepairOut() throws {
        let (locked, newer) = (try sample(damages: 3), try sample(damages: 3))
        let lock = #"{"time": "", "exclusive": true, "hostname": "other", "pid": 7}"#
        locked.add(try locked.key.seal(Bytes(lock.utf8)), to: .locks)
        newer.files["config"] = try newer.key.encode(["version": 3])
        for repository in [locked, newer] {
            let start = repository.files
            #expect(throws: (any Error).self) { try repository.repair() }
            #expect(repository.files == start)
        }
    }
}
