import Backup
import Basics
import Glibc
import Host
import TestSupport
import Testing

/// A temporary folder in which shell commands make and describe trees.
final class Workshop {
    private let directory = TemporaryDirectory()
    var path: String { directory.path }

    deinit { Files.remove(directory.path) }

    @discardableResult
    func sh(_ script: String) throws -> String {
        let result = try HostProgram.runBlocking("bash", ["-ec", "cd \"$0\"; " + script, path])
        try #require(result.status == 0, "\(script): \(result.errorText)")
        return result.outputText
    }

    /// Everything about the tree `FOLDER/v` that an archive keeps.
    func describe(_ folder: String) throws -> String {
        try sh(
            """
            cd \(folder); export LC_ALL=C
            find v -printf '%p %y %m %U %G %T@ %l' '(' -type f -printf ' %n %s' -o -true ')' \
              -printf '\\n' | sort | cat -v
            find v -type f -execdir cksum {} + | sort | cat -v
            """)
    }

    func pack(_ entries: @escaping ArchiveEntry.Source) throws -> Bytes {
        let writer = TarWriter(entries)
        var archive: Bytes = []
        while let piece = try writer.next() { archive += piece }
        return archive
    }

    @discardableResult
    func unpack(_ archive: Bytes, into folder: String) throws -> Int {
        try Files.makeDirectories("\(path)/\(folder)")
        var rest = archive[...]
        let reader = TarReader {
            defer { rest = rest.dropFirst(7001) }
            return rest.isEmpty ? nil : Bytes(rest.prefix(7001))
        }
        return try TreeUnpacker.unpack(reader.next, into: "\(path)/\(folder)").count
    }
}

struct VolumeArchiveTests {
    private let shop = Workshop()
    private static let awkward = """
        mkdir -p from/v/closed from/v/$'bad\\xff' gnu; cd from/v
        seq 99999 >rows; ln rows closed/same; ln -s /etc link; mkfifo pipe; : >empty
        echo a >$'bad\\xff/\\xfe\\n= x'; echo b >$(printf 'n%.0s' {1..255})
        ln -s $(printf 't%.0s' {1..300}) far
        truncate -s 9M sparse hole; echo middle | dd of=sparse bs=1 seek=5000000 conv=notrunc
        echo end >>sparse; touch -d '1960-01-01 00:00:00.25' empty
        chown 3000000:5 rows || true; chmod 4750 rows; chmod 500 closed
        """

    private func live() throws -> Bytes {
        try shop.pack(try LiveTree(folder: shop.path + "/from", name: "v").next)
    }

    @Test func gnuTarAgreesInBothDirections() throws {
        try shop.sh(Self.awkward)
        let setting = "import os; os.setxattr('from/v/empty', 'user.a=%3D', b'x')"
        let hasAttributes = try shop.sh("python3 -c \"\(setting)\" || echo unsupported").isEmpty
        let ours = try live()
        #expect(ours.count < 1 << 20)
        try Files.write(ours, to: shop.path + "/ours.tar")
        let flags = "--numeric-owner --xattrs --xattrs-include='*'"
        try shop.sh("tar -xpf ours.tar \(flags) -C gnu")
        try shop.sh("tar -cf gnu.tar --format=posix --sparse \(flags) -C from .")
        #expect(try shop.unpack(ours, into: "own") == 0)
        #expect(try shop.unpack(Files.read(shop.path + "/gnu.tar"), into: "read") == 0)
        for folder in ["gnu", "own", "read"] {
            #expect(try shop.describe(folder) == shop.describe("from"), "\(folder)")
            guard hasAttributes else { continue }
            let found = try shop.sh(
                "python3 -c \"import os; print(os.getxattr('\(folder)/v/empty', 'user.a=%3D'))\"")
            #expect(found == "b'x'\n")
        }
    }

    @Test func pathsLongerThanTheKernelsLimitComeBack() throws {
        try shop.sh(
            """
            mkdir -p from/v; cd from/v; python3 -c "
            import os
            for _ in range(120): os.mkdir('d' * 50); os.chdir('d' * 50)
            open('a', 'w').write('deep'); os.link('a', 'b')"; echo last >z
            """)
        try shop.sh("tar -cf gnu.tar --format=posix -C from .")
        try shop.unpack(try live(), into: "own")
        try shop.unpack(Files.read(shop.path + "/gnu.tar"), into: "read")
        for folder in ["own", "read"] {
            #expect(try shop.describe(folder) == shop.describe("from"))
        }
    }

    /// The archive holds a link to the folder outside, and then a file under this name.
    @Test(arguments: ["../outside/file", "link/file", "OUTSIDE/file", "link"])
    func noMemberLeavesTheFolder(name: String) throws {
        let stored = name.replacing("OUTSIDE", with: shop.path + "/outside")
        try shop.sh(
            """
            mkdir outside; ln -s $PWD/outside link; echo >file
            tar -cPf bad.tar --format=posix '--transform=s|^file$|\(stored)|' link file
            """)
        _ = try? shop.unpack(Files.read(shop.path + "/bad.tar"), into: "target")
        #expect(try Files.entries(shop.path + "/target").contains("link"))
        #expect(try Files.entries(shop.path + "/outside").isEmpty)
    }

    @Test func damagedArchivesAreErrorsAndNeverTrap() throws {
        try shop.sh("mkdir -p from/v; cd from/v; truncate -s 1M s; echo a >>s; ln -s x y")
        let whole = try live()
        func read(_ bytes: Bytes) throws {
            var rest: Bytes? = bytes
            let reader = TarReader { rest.take() }
            while try reader.next() != nil {}
        }
        for count in stride(from: 0, to: whole.count - 1024, by: 256) {
            #expect(throws: BackupError.self) { try read(Bytes(whole[..<count])) }
        }
        var random = SeededRandom(seed: 1)
        let used = whole.indices.filter { whole[$0] != 0 }
        for _ in 0..<500 {
            var changed = whole
            changed[used[random.below(used.count)]] = Bytes("09-. \n=\0".utf8)[random.below(8)]
            try? read(changed)
        }
    }

    @Test(arguments: ["true", "echo more >>a/1", "mv a/1 z/", "rm -r a z", "mv a/b z/b"])
    func aLiveCopyTellsOfChanges(change: String) throws {
        try shop.sh("mkdir -p from/v/{a/b,z}; cd from/v; echo >a/1; echo >a/b/2; echo >a/b/3")
        let tree = try LiveTree(folder: shop.path + "/from", name: "v")
        var count = 0
        let archive = try shop.pack {
            count += 1
            if count == 6 { try shop.sh("cd from/v; " + change) }
            return try tree.next()
        }
        #expect(try shop.unpack(archive, into: "own") == 0)
        #expect(try tree.hasChanged() == (change != "true"))
    }

    @Test(arguments: UInt64(1)...3)
    func aLocalMirrorIsTheTreeAtItsLastRefresh(seed: UInt64) throws {
        try shop.sh("mkdir pool; " + Self.awkward + "; mkdir a b; echo 1 >a/f; echo 2 >b/f")
        let changes = [
            "echo x | dd of=rows bs=1 seek=300000 conv=notrunc", "echo x >>rows", "seq 9 >rows",
            "mv a c; mv b a; mv c b", "rm a/f; echo 3 >a/f", "ln -f rows b/f", "chmod 600 a/f",
            "truncate -s 0 sparse; truncate -s 9M sparse", "rm -rf link; mkdir link",
            "seq 500000 >large",
            "echo $RANDOM | dd of=large bs=1 seek=2000000 conv=notrunc",
        ]
        let tree = try LocalMirror(
            folder: shop.path + "/from", name: "v", scratch: shop.path + "/pool"
        ) { _, _ in }
        var random = SeededRandom(seed: seed)
        for round in 0..<4 {
            try shop.sh(
                "cd from/v; "
                    + changes.filter { _ in random.chance(1, in: 2) }.joined(separator: "\n"))
            try tree.refresh(isLast: round == 3)
        }
        #expect(try !tree.hasChanged())
        let expected = try shop.describe("from")
        try shop.sh("cd from/v; echo later >rows; rm -r a")
        #expect(try tree.hasChanged())
        try shop.unpack(try shop.pack(tree.entries()), into: "own")
        #expect(try shop.describe("own") == expected)
    }

    @Test func aLiveCopySeesAMappedWriteThatLeavesTheTimesAlone() throws {
        try shop.sh("mkdir -p from/v; seq 2000 >from/v/mapped")
        let file = unsafe open(shop.path + "/from/v/mapped", O_RDWR)
        defer { close(file) }
        guard let page = unsafe mmap(nil, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0) else {
            throw BackupError("no mapping")
        }
        defer { unsafe munmap(page, 4096) }
        unsafe page.storeBytes(of: 0x41, as: UInt8.self)
        let tree = try LiveTree(folder: shop.path + "/from", name: "v")
        _ = try shop.pack(tree.next)
        unsafe page.storeBytes(of: 0x42, as: UInt8.self)
        #expect(try tree.hasChanged())
    }

    @Test func aRestoredTreeGivesTheSameArchiveUnderItsOldName() throws {
        try shop.sh(Self.awkward)
        let first = try live()
        try shop.unpack(first, into: "own")
        try shop.sh("mv own/v own/other")
        var second: Bytes? = try shop.pack(
            try LiveTree(folder: shop.path + "/own", name: "other").next)
        let reader = TarReader { second.take() }
        let isSame = try shop.pack { try reader.next()?.renamed(top: "v") } == first
        #expect(isSame)
    }

    @Test(arguments: UInt64(1)...6)
    func oneBadSpotCostsOnlyTheFilesAroundIt(seed: UInt64) throws {
        try shop.sh(
            "mkdir -p from/v own; for n in {10..29}; do head -c150000 /dev/urandom >from/v/$n; done"
        )
        let (path, tree) = (
            shop.path + "/file", try LiveTree(folder: shop.path + "/from", name: "v")
        )
        let header = BackupFile.Header(
            clusterID: 1, revision: 1, createdMilliseconds: 1, server: "", volumeNodes: [])
        try BackupFile.save(header, members: [.volume(node: "a", name: "v")], to: path) { _ in
            TarWriter(tree.next).next
        }
        var random = SeededRandom(seed: seed)
        try shop.sh(
            "dd if=/dev/zero of=file bs=4k count=1 conv=notrunc seek=\(1 + random.below(730))")
        let reader = try BackupReader(path)
        try reader.salvage()
        _ = try reader.nextMember()
        let salvage = TarSalvage(reader.nextPiece, top: "v")
        _ = try TreeUnpacker.unpack(salvage.next, into: shop.path + "/own")
        try shop.sh("cd own; for file in v/*; do cmp $file ../from/$file; done")
        #expect((15...19).contains(try Files.entries(shop.path + "/own/v").count))
        #expect(salvage.losses.last?.hasPrefix("any files between") == true)
    }

    /// Only files that are older than two seconds are trusted to be unchanged.
    @Test func aRefreshSeesMappedWritesToOldFiles() async throws {
        try shop.sh("mkdir -p pool from/v; seq 200000 >from/v/still; seq 2000 >from/v/mapped")
        let file = unsafe open(shop.path + "/from/v/mapped", O_RDWR)
        defer { close(file) }
        guard let page = unsafe mmap(nil, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0) else {
            throw BackupError("no mapping")
        }
        defer { unsafe munmap(page, 4096) }
        unsafe page.storeBytes(of: 0x41, as: UInt8.self)
        try await Task.sleep(for: .milliseconds(3100))
        var written = 0
        let tree = try LocalMirror(
            folder: shop.path + "/from", name: "v", scratch: shop.path + "/pool"
        ) { bytes, _ in written += bytes }
        try tree.refresh(isLast: false)
        unsafe page.storeBytes(of: 0x42, as: UInt8.self)
        written = 0
        try tree.refresh(isLast: true)
        #expect(written == 0)
        try shop.unpack(try shop.pack(tree.entries()), into: "own")
        #expect(try shop.sh("head -c1 own/v/mapped; cmp {own,from}/v/still") == "B")
    }
}
