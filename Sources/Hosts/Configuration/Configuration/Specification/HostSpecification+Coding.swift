package import Basics
import HostFiles

import struct Host.HostError

extension HostSpecification {
    private struct Header: Decodable {
        let format: Int
    }

    private struct Document: Codable {
        let format: Int
        let specification: HostSpecification
    }

    /// Holds the value in a child's environment, which only its user can read.
    package static let variable: String = "MARTLET_SPECIFICATION"

    private static let formatVersion: Int = 1
    /// Linux allows no longer variable.
    private static let variableBytesMax: Int = 131_071

    /// Reads what `encoded` of this release or an earlier one has made.
    package init(decoding bytes: Bytes) throws {
        let header: Header = try JoinCoding.decode(bytes)
        guard header.format <= Self.formatVersion else {
            throw HostError("format \(header.format) is newer than this martlet understands")
        }
        self = try (JoinCoding.decode(bytes) as Document).specification
    }

    /// One line of JSON, without the join token.
    package func encoded() throws -> Bytes {
        try JoinCoding.encode(Document(format: Self.formatVersion, specification: self))
    }

    /// The entry `NAME=VALUE` that gives a child this value. It needs no room on a disk.
    package func handOver() throws -> String {
        let entry: String = Self.variable + "=" + String(decoding: try encoded(), as: UTF8.self)
        guard entry.utf8.count <= Self.variableBytesMax else {
            throw HostError("the host's settings take more than 128 KiB")
        }
        return entry
    }
}
