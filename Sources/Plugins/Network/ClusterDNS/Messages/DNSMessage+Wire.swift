public import Basics
import CLDNS
import Glibc

/// The wire format, by ldns. No ldns object outlives a call.
extension DNSMessage {
    /// Only the id and flags, which is enough to reject a malformed message.
    init?(header bytes: Bytes) {
        guard bytes.count >= 12 else { return nil }
        self.init()
        id = UInt16(bytes[0]) << 8 | UInt16(bytes[1])
        flags = Flags(rawValue: UInt16(bytes[2]) << 8 | UInt16(bytes[3] & 0xf0))
    }

    /// Nil if the message is malformed.
    public init?(wire bytes: Bytes) {
        self.init(header: bytes)
        var parsed: UnsafeMutablePointer<ldns_pkt>?
        guard unsafe ldns_wire2pkt(&parsed, bytes, bytes.count) == LDNS_STATUS_OK,
            let packet = unsafe parsed
        else { return nil }
        defer { unsafe ldns_pkt_free(packet) }
        let extended = UInt16(unsafe ldns_pkt_edns_extended_rcode(packet))
        status = Status(rawValue: extended << 4 | UInt16(bytes[3] & 15)) ?? .serverFailure
        questions = unsafe Self.records(ldns_pkt_question(packet))
        answers = unsafe Self.records(ldns_pkt_answer(packet))
        authorities = unsafe Self.records(ldns_pkt_authority(packet))
        additionals = unsafe Self.records(ldns_pkt_additional(packet))
        // ldns takes OPT and TSIG records out of the section. One OPT is all that is supported.
        let declared = Int(bytes[10]) << 8 | Int(bytes[11])
        let hasOptions: Bool = unsafe ldns_pkt_edns(packet)
        guard declared == additionals.count + (hasOptions ? 1 : 0) else { return nil }
        guard hasOptions else { return }
        var options = EDNS(wantsSignatures: unsafe ldns_pkt_edns_do(packet))
        options.payloadBytes = unsafe ldns_pkt_edns_udp_size(packet)
        options.version = unsafe ldns_pkt_edns_version(packet)
        edns = options
    }

    /// Nil only when ldns runs out of memory.
    public var wire: Bytes? {
        guard let packet = unsafe ldns_pkt_new() else { return nil }
        defer { unsafe ldns_pkt_free(packet) }
        let sections: [(ldns_pkt_section, [DNSRecord])] = [
            (LDNS_SECTION_QUESTION, questions), (LDNS_SECTION_ANSWER, answers),
            (LDNS_SECTION_AUTHORITY, authorities), (LDNS_SECTION_ADDITIONAL, additionals),
        ]
        for (section, records) in sections {
            for record in records {
                guard unsafe Self.append(record, to: packet, section) else { return nil }
            }
        }
        if let edns {
            unsafe ldns_pkt_set_edns_udp_size(packet, edns.payloadBytes)
            unsafe ldns_pkt_set_edns_version(packet, edns.version)
            unsafe ldns_pkt_set_edns_do(packet, edns.wantsSignatures)
            unsafe ldns_pkt_set_edns_extended_rcode(packet, UInt8(status.rawValue >> 4))
        }
        guard let buffer = unsafe ldns_buffer_new(512) else { return nil }
        defer { unsafe ldns_buffer_free(buffer) }
        guard unsafe ldns_pkt2buffer_wire(buffer, packet) == LDNS_STATUS_OK else { return nil }
        var bytes = unsafe Bytes(
            UnsafeBufferPointer(start: buffer.pointee._data, count: buffer.pointee._position))
        let word: UInt16 = flags.rawValue | status.rawValue & 15
        bytes.replaceSubrange(0..<4, with: (UInt32(id) << 16 | UInt32(word)).networkBytes)
        return bytes
    }

    /// Drops additional records, and then answers, until the message fits.
    func wire(bytesMax: Int) -> Bytes? {
        var message: DNSMessage = self
        // No record is shorter than 12 bytes, so more than this many need not be encoded.
        var room: Int = bytesMax / 12
        if answers.count + additionals.count > room { message.additionals = [] }
        while true {
            if message.answers.count > room {
                message.answers.removeLast(message.answers.count - room)
                message.flags.insert(.truncated)
            }
            guard let bytes = message.wire else { return nil }
            if bytes.count <= bytesMax { return bytes }
            if !message.additionals.isEmpty {
                message.additionals = []
            } else if !message.authorities.isEmpty {
                message.authorities = []
                message.flags.insert(.truncated)
            } else if !message.answers.isEmpty {
                room = message.answers.count * bytesMax / bytes.count
            } else {
                return nil
            }
        }
    }

    private static func records(_ list: UnsafeMutablePointer<ldns_rr_list>?) -> [DNSRecord] {
        let count: Int = unsafe ldns_rr_list_rr_count(list)
        return (0..<count).map { index in
            let source: UnsafeMutablePointer<ldns_rr>? = unsafe ldns_rr_list_rr(list, index)
            var record = unsafe DNSRecord(
                DNSName(wire: bytes(ldns_rr_owner(source))),
                RecordType(UInt16(truncatingIfNeeded: ldns_rr_get_type(source).rawValue)),
                ttl: ldns_rr_is_question(source) ? 0 : ldns_rr_ttl(source))
            record.recordClass = unsafe UInt16(
                truncatingIfNeeded: ldns_rr_get_class(source).rawValue)
            let fields: Int = unsafe ldns_rr_rd_count(source)
            for field in 0..<fields { record.data += unsafe bytes(ldns_rr_rdf(source, field)) }
            return record
        }
    }

    private static func bytes(_ field: UnsafeMutablePointer<ldns_rdf>?) -> Bytes {
        guard let field = unsafe field else { return [] }
        return unsafe Bytes(
            UnsafeBufferPointer(start: ldns_rdf_data(field), count: ldns_rdf_size(field)))
    }

    private static func append(
        _ record: DNSRecord, to packet: UnsafeMutablePointer<ldns_pkt>, _ section: ldns_pkt_section
    ) -> Bool {
        guard let target = unsafe ldns_rr_new() else { return false }
        guard unsafe ldns_pkt_push_rr(packet, section, target) else {
            unsafe ldns_rr_free(target)
            return false
        }
        let name: Bytes = record.name.wire
        guard let owner = unsafe ldns_rdf_new_frm_data(LDNS_RDF_TYPE_DNAME, name.count, name) else {
            return false
        }
        unsafe ldns_rr_set_owner(target, owner)
        unsafe ldns_rr_set_type(target, ldns_rr_type(UInt32(record.type.number)))
        unsafe ldns_rr_set_class(target, ldns_rr_class(UInt32(record.recordClass)))
        unsafe ldns_rr_set_ttl(target, record.ttl)
        guard !record.data.isEmpty else { return true }
        // Marking a name as one lets ldns compress it, which keeps long CNAME chains in 512 bytes.
        let isName: Bool = record.type == .cname || record.type == .ns || record.type == .ptr
        let kind: ldns_rdf_type = isName ? LDNS_RDF_TYPE_DNAME : LDNS_RDF_TYPE_UNKNOWN
        guard let data = unsafe ldns_rdf_new_frm_data(kind, record.data.count, record.data) else {
            return false
        }
        if unsafe ldns_rr_push_rdf(target, data) { return true }
        unsafe ldns_rdf_deep_free(data)
        return false
    }
}
