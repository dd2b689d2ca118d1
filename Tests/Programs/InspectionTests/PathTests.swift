import Basics
import Glibc
import Host
import Inspection
import TestSupport
import Testing

struct PathTests {
    private let folder = TemporaryDirectory()

    @Test(arguments: [true, false])
    func anOutputIsTheEndOfItsLinks(isPresent: Bool) throws {
        try Files.symbolicLink(folder.path + "/first", to: "second")
        try Files.symbolicLink(folder.path + "/second", to: folder.path + "/file")
        if isPresent { try folder.write("file", [1]) }
        let output = try OutputPath(folder.path + "/first")
        #expect(output.file == folder.path + "/file" && !output.isStream)
        #expect(try OutputPath.folder(folder.path + "/first/") == folder.path + "/file")
    }

    @Test func whatCannotBeWrittenIsRefused() throws {
        try Files.symbolicLink(folder.path + "/loop", to: "loop")
        for name in [folder.path, folder.path + "/loop", ""] {
            #expect(throws: HostError.self) { try OutputPath(name) }
        }
        #expect(throws: HostError.self) { try OutputPath.folder("-") }
    }

    @Test func aPipeIsReadThroughACopyThatMessagesDoNotName() async throws {
        let (pipe, content) = (folder.path + "/pipe", Bytes(repeating: 7, count: 3 << 20))
        #expect(unsafe mkfifo(pipe, 0o600) == 0)
        async let writing: Void = onThread { try Files.write(content, to: pipe) }
        let copy = try await onThread { try InputPath.readable(pipe) }
        try await writing
        for _ in 1...2 { #expect(try Files.load(copy) == content) }
        #expect(InputPath.named(in: "\(copy) is damaged") == "\(pipe) is damaged")
        #expect(try InputPath.readable(folder.path) == folder.path)
    }
}
