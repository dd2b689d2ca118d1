package import Backup
package import Basics
package import Catalogue
import Host
import HostFiles

/// A step in the copy of a node's volumes. Each volume is `begin`, any `data` and `end`.
package enum VolumeEvent: Equatable {
    /// Gives events, and nil after the last volume. After an error, the node may have more.
    package typealias Source = () throws -> VolumeEvent?

    case begin(name: String)
    /// A piece of a tar archive.
    case data(Bytes)
    /// If the volume is missing, its data is void.
    case end(VolumeOutcome)
}

extension VolumeEvent {
    /// The events of one volume. An error of `open` or of its entries makes the volume missing.
    @inline(never)
    static func volume(
        _ name: String,
        open: @escaping () throws -> (ArchiveEntry.Source, outcome: () throws -> VolumeOutcome)
    ) -> Source {
        var (hasBegun, hasEnded): (Bool, Bool) = (false, false)
        var work: (archive: TarWriter, outcome: () throws -> VolumeOutcome)?
        return {
            guard !hasEnded else { return nil }
            guard hasBegun else {
                hasBegun = true
                return .begin(name: name)
            }
            do {
                if work == nil {
                    let (entries, outcome) = try open()
                    work = (TarWriter(entries), outcome)
                }
                if let piece: Bytes = try work?.archive.next() { return .data(piece) }
                hasEnded = true
                return try work.map { .end(try $0.outcome()) }
            } catch {
                hasEnded = true
                return .end(.missing("\(error)"))
            }
        }
    }

    /// The events of a volume that is read while it may be written.
    ///
    /// - Parameter fingerprint: it also counts as changed unless it still has this one.
    static func live(
        _ name: String, in folder: String, remark: String? = nil, fingerprint: Int? = nil
    ) -> Source {
        volume(name) {
            let (tree, start) = (try LiveTree(folder: folder, name: name), WallTime.now())
            func outcome() throws -> VolumeOutcome {
                let hasChanged =
                    try tree.hasChanged() || tree.fingerprint != fingerprint ?? tree.fingerprint
                var outcome = VolumeOutcome(state: hasChanged ? .changed : .saved, remark: remark)
                outcome.instant = start.microseconds
                return outcome
            }
            return (tree.next, outcome)
        }
    }

    @inline(never)
    package static func live(
        _ names: [String], in folder: String, remark: @escaping (String) -> String? = { _ in nil }
    ) -> Source {
        var rest: ArraySlice<String> = names[...]
        var current: Source?
        return {
            if let event: VolumeEvent = try current?() { return event }
            current = rest.popFirst().map { live($0, in: folder, remark: remark($0)) }
            return try current?()
        }
    }

    /// Splits the one archive that a backup of release 0.3 has of all volumes of a node.
    @inline(never)
    package static func splitting(_ archive: @escaping BackupFile.Source, outcome: VolumeOutcome)
        -> Source
    {
        let reader = TarReader(archive)
        var ahead: ArchiveEntry?
        var isAtEnd: Bool = false
        func peek() throws -> ArchiveEntry? {
            while ahead?.topName.isEmpty ?? true, !isAtEnd {
                ahead = try reader.next()
                isAtEnd = ahead == nil
            }
            return ahead
        }
        var current: TarWriter?
        return {
            if let writer: TarWriter = current {
                if let piece: Bytes = try writer.next() { return .data(piece) }
                current = nil
                return .end(outcome)
            }
            guard let name: Bytes = try peek()?.topName else { return nil }
            current = TarWriter { try peek()?.topName == name ? ahead.take() : nil }
            return .begin(name: String(decoding: name, as: UTF8.self))
        }
    }
}

/// Events on the wire: the magic, then frames of a tag, a length of four bytes and the content.
package enum VolumeFrames {
    package enum Tag: UInt8 {
        case begin = 1
        case data, end
        /// The agent is still at work.
        case alive
        case done
    }

    package static let magic: Bytes = Bytes("MRTLVOL1".utf8)
    private static let contentBytesMax: UInt32 = 80 << 20

    package static func frame(_ tag: Tag, _ content: Bytes = []) -> Bytes {
        var writer = ByteWriter()
        writer.write(tag.rawValue)
        writer.writeLittleEndian(UInt32(content.count))
        return writer.bytes + content
    }

    package static func frame(_ event: VolumeEvent) throws -> Bytes {
        switch event {
        case .begin(let name): frame(.begin, Bytes(name.utf8))
        case .data(let piece): frame(.data, piece)
        case .end(let outcome): frame(.end, try JoinCoding.encode(outcome))
        }
    }

    /// The events in an agent's answer.
    package static func events(
        in body: @escaping BackupFile.Source
    ) throws -> VolumeEvent.Source {
        var buffer: Bytes = []
        func read(_ count: Int) throws -> Bytes {
            while buffer.count < count {
                guard let piece: Bytes = try body() else {
                    throw HostError("its agent's answer is cut off")
                }
                buffer += piece
            }
            defer { buffer = Bytes(buffer[count...]) }
            return Bytes(buffer[..<count])
        }
        guard try read(magic.count) == magic else {
            throw HostError("its agent's answer is invalid")
        }
        return {
            while true {
                var head = ByteReader(try read(5))
                let number: UInt8 = try head.readByte("tag")
                let count: UInt32 = try head.readLittleEndian("length")
                guard let tag = Tag(rawValue: number), count <= contentBytesMax else {
                    throw HostError("its agent's answer is invalid")
                }
                let content: Bytes = try read(Int(count))
                switch tag {
                case .begin: return .begin(name: String(decoding: content, as: UTF8.self))
                case .data: return .data(content)
                case .end: return .end(try JoinCoding.decode(content))
                case .alive: continue
                case .done: return nil
                }
            }
        }
    }
}
