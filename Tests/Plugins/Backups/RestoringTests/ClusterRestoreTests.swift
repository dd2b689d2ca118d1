import Host
import HostFiles
import Restoring
import Testing

struct ClusterRestoreTests {
    private let shop = Workshop()
    private var directory: DataDirectory { DataDirectory(shop.path + "/data") }

    @Test(arguments: [
        ("", true), ("mkdir restoring", false), ("mkdir restoring; touch cluster.json", true),
        ("mkdir restoring; touch cluster.json restoring/added", false),
    ])
    func nothingStartsFromAnUnfinishedRestore(state: String, starts: Bool) throws {
        try shop.sh("mkdir data; cd data; \(state)")
        let result = Result { try ClusterRestore.begin(nil, in: directory, isJoined: true) == nil }
        #expect(((try? result.get()) == true) == starts)
    }

    @Test func onlyEmptyFoldersCountAsPrepared() throws {
        try shop.sh(
            """
            mkdir data; cd data
            mkdir -p node/storage/lost+found node/containerd node-1/storage/v replica-1 other
            mkdir -p restored-volumes/a1; ln -s gone replica-2
            """)
        let found = try Files.entries(directory.path).compactMap(
            PreparedFolders(directory).obstacle)
        #expect(found == ["node-1/storage/v", "other", "replica-2", "restored-volumes/a1"])
    }

    @Test func volumesAreStagedOnThePreparedDisk() throws {
        try shop.sh("mkdir -p data/node disk new; ln -s ../../disk data/node/storage")
        let (folders, staging) = (PreparedFolders(directory), DataDirectory(shop.path + "/new"))
        try folders.link(from: staging)
        try shop.sh("mkdir new/node/storage/v new/pki; test -d disk/.restoring/v")
        var added: [String] = []
        try folders.install(staging) { added = $0 }
        #expect(added == ["node/storage/v", "pki"])
        #expect(try shop.sh("ls -A disk; ls data; test -L data/node/storage") == "v\nnode\npki\n")
    }

    @Test func undoingARestoreKeepsThePreparedFolders() throws {
        try shop.sh(
            """
            mkdir data; cd data
            mkdir -p restoring node/storage/{v,.restoring/w} replica-1/{lost+found,keyspace}
            printf 'node/storage/v\\nreplica-1/' >restoring/added
            """)
        #expect(throws: (any Error).self) {
            _ = try ClusterRestore.begin(
                RestoreRequest(source: shop.path + "/absent"), in: directory, isJoined: true)
        }
        #expect(
            try shop.sh("cd data; find * | LC_ALL=C sort | xargs")
                == "node node/storage replica-1 replica-1/lost+found\n")
    }
}
