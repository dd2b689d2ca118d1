import AgentCore
import CRI
import PodRuntime
import Testing

struct LoadedImagesTests {
    private func image(_ tags: [String], from repositories: [String] = []) -> RuntimeImage {
        var image = RuntimeImage(id: "sha256:1")
        image.tags = tags
        image.digests = repositories.map { $0 + "@sha256:" + String(repeating: "a", count: 64) }
        return image
    }

    @Test func `Pulled and built-in images are not recorded`() {
        let images: [RuntimeImage] = [
            image(["a.test/web:1", "a.test/renamed:1"], from: ["a.test/web"]),
            image([BuiltInImages.sandbox]), image([BuiltInImages.busybox]), image(["a.test/app:2"]),
            image(["a.test/db:3"], from: ["docker.io/library/import-2026-01-01"]),
        ]
        #expect(
            LoadedImages.tags(in: images) == ["a.test/app:2", "a.test/db:3", "a.test/renamed:1"])
    }

    @Test func `The advice names what has not come back, and does not guess`() {
        let present: [RuntimeImage] = [image(["a:1"])]
        #expect(LoadedImages.advice(recorded: ["a:1", "b:1"], present: present).hasSuffix(": b:1"))
        #expect(LoadedImages.advice(recorded: ["a:1"], present: present).hasPrefix("No imported"))
        #expect(LoadedImages.advice(recorded: nil, present: present).contains("any image"))
        let many: [String] = (1...25).map { "b:\($0)" }
        #expect(LoadedImages.advice(recorded: many, present: []).contains("b:20, and 5 more"))
    }
}
