import Basics
import Destinations
import Host
import HostFiles
import TestSupport
import Testing

struct DecodedFilesTests {
    @Test(arguments: [0, 7, 1000]) func itAnswersAsAPlainReadDoes(bytesMax: Int) throws {
        let folder = TemporaryDirectory()
        let files = DecodedFiles<[Int]>(bytesMax: bytesMax)
        var random = SeededRandom(seed: UInt64(bytesMax) + 1)
        let texts = ["[1]", "[2]", "[1,2,3,4]", "[1,", ""]
        for _ in 0..<400 {
            let path = "\(folder.path)/\(random.below(4))"
            switch random.below(6) {
            case 0: Files.remove(path)
            case 1, 2: try Files.write(Bytes(texts[random.below(texts.count)].utf8), to: path)
            default: break
            }
            let plain = try? JoinCoding.decode(Files.load(path)) as [Int]
            let remembered = try? files.value(at: path)
            #expect(remembered == plain)
        }
        withExtendedLifetime(folder) {}
    }
}
