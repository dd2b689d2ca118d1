import Basics
import Glibc
import Host
import HostFiles
import ManifestFolder
import Testing

final class ManifestScanTests {
    private let root = "/tmp/martlet-manifests-\(UInt64.random(in: .min ... .max))"
    private let namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}"

    deinit { Files.remove(root) }

    private func write(_ name: String, _ text: String? = nil) throws {
        try Files.makeDirectories(Files.folder(of: root + "/" + name))
        try Files.write(Bytes((text ?? namespace).utf8), to: root + "/" + name)
    }

    private func absence(since known: KnownFolder?) -> KnownFolder.Absence {
        KnownFolder.absence(from: ManifestScan(root), known: known)
    }

    @Test(arguments: ["", " \n", "---\n# Source: shop/templates/a.yaml\n", "\u{feff}", "null"])
    func `A file without objects is a problem, and the others are still read`(text: String) throws {
        try write("a.yaml", text)
        try write("b.yaml")
        let (objects, problems) = ManifestScan(root).parse()
        #expect(objects.map(\.file) == [root + "/b.yaml"])
        #expect(problems.count == 1 && problems[0].contains("a.yaml holds no objects"))
    }

    @Test func `A list without items means none`() throws {
        try write("a.yaml", "apiVersion: v1\nkind: List\nitems: []\n")
        #expect(ManifestScan(root).parse().problems.isEmpty)
        #expect(absence(since: KnownFolder(ManifestScan(root))) == .removed)
    }

    @Test func `Every entry that cannot be read is named`() throws {
        #expect(ManifestScan(root).failures.count == 1)
        try write("good.yaml")
        try Files.symbolicLink(root + "/away", to: root + "/.checkout")
        try Files.symbolicLink(root + "/loop.yaml", to: "loop.yaml")
        try Files.symbolicLink(root + "/.#editor-lock.yaml", to: "nowhere")
        #expect(unsafe mkfifo(root + "/pipe.yaml", 0o600) == 0)
        let (objects, problems) = ManifestScan(root).parse()
        #expect(objects.count == 1 && problems.count == 3)
        for (problem, name) in zip(problems, ["away", "loop.yaml", "pipe.yaml"]) {
            #expect(problem.contains("\(root)/\(name)"))
        }
    }

    @Test func `Only a known folder with manifests shows that an object was removed`() throws {
        try write("a.yaml")
        try write("sub/b.yaml")
        try write("docs/README.md", "")
        #expect(absence(since: nil) == .foreign)
        #expect(absence(since: KnownFolder(ManifestScan(root + "/sub"))) == .foreign)
        let known = KnownFolder(ManifestScan(root))
        #expect(absence(since: known) == .removed)

        Files.remove(root + "/sub/b.yaml")
        let carried = KnownFolder(ManifestScan(root), adding: known)
        #expect("\(absence(since: carried))".contains("sub has lost all its manifests"))
        Files.remove(root + "/sub")
        #expect(absence(since: carried) == .removed)
        Files.remove(root + "/a.yaml")
        #expect(absence(since: carried) == .unclear(reason: "\(root) holds no manifests"))
    }

    @Test(arguments: ["", "sub/"])
    func `A folder that is filled anew shows no removal, but an empty list does`(place: String)
        throws
    {
        for name in ["a.yaml", "b.yaml"] { try write("m/" + place + name) }
        let folder = root + "/m"
        let known = KnownFolder(ManifestScan(folder))
        Files.removeContents(of: folder + "/" + place)
        try known.noting([ManifestScan(folder)]).write(to: DataDirectory(root))
        let saved = try KnownFolder(readFrom: DataDirectory(root))
        try write("m/" + place + "a.yaml")
        #expect(KnownFolder.absence(from: ManifestScan(folder), known: saved) == .foreign)
        try write("m/" + place + "a.yaml", "{apiVersion: v1, kind: List, items: []}")
        #expect(KnownFolder.absence(from: ManifestScan(folder), known: saved) == .removed)
    }

    @Test func `The record survives a restart, and a copied or damaged one knows no folder`() throws
    {
        try write("sub/b.yaml")
        let (known, directory) = (KnownFolder(ManifestScan(root)), DataDirectory(root))
        #expect(try KnownFolder(readFrom: directory) == nil)
        try known.write(to: directory)
        #expect(try KnownFolder(readFrom: directory) == known)
        try Files.write(Files.read(root + "/manifests.json"), to: root + "/sub/manifests.json")
        #expect(try KnownFolder(readFrom: DataDirectory(root + "/sub")) == nil)
        try write("manifests.json", "{")
        #expect(try KnownFolder(readFrom: directory) == nil)
    }

    @Test(arguments: [O_RDONLY, O_WRONLY, O_RDWR])
    func `A file counts as being written while it is open for that`(mode: Int32) throws {
        try write("a.yaml")
        let descriptor = unsafe open(root + "/a.yaml", mode | O_CLOEXEC)
        #expect((ManifestScan(root).fileBeingWritten() == nil) == (mode == O_RDONLY))
        close(descriptor)
        #expect(ManifestScan(root).fileBeingWritten() == nil)
    }
}
