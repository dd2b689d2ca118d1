import CZlib
import HTTP
package import NIOCore

/// Decompresses the header blocks of one SPDY connection, which form one zlib stream.
@safe final class SPDYHeaderDecoder {
    static let blockBytesMax: Int = 16 * 1024

    /// The preset dictionary of SPDY/3: these words, each after its length, and then `text`.
    private static let words: String = """
        options,head,post,put,delete,trace,accept,accept-charset,accept-encoding,accept-language\
        ,accept-ranges,age,allow,authorization,cache-control,connection,content-base,content-enc\
        oding,content-language,content-length,content-location,content-md5,content-range,content\
        -type,date,etag,expect,expires,from,host,if-match,if-modified-since,if-none-match,if-ran\
        ge,if-unmodified-since,last-modified,location,max-forwards,pragma,proxy-authenticate,pro\
        xy-authorization,range,referer,retry-after,server,te,trailer,transfer-encoding,upgrade,u\
        ser-agent,vary,via,warning,www-authenticate,method,get,status,200 OK,version,HTTP/1.1,ur\
        l,public,set-cookie,keep-alive,origin
        """
    private static let text: String = """
        1001012012022052063003023033043053063074024054064074084094104114124134144154164175025045\
        05203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401\
         Unauthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented503 S\
        ervice UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, We\
        d, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,application/xm\
        l,application/xhtml+xml,text/plain,text/javascript,publicprivatemax-age=gzip,deflate,sdc\
        hcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.
        """

    private let zlib: UnsafeMutablePointer<z_stream>

    init() {
        unsafe zlib = .allocate(capacity: 1)
        unsafe zlib.initialize(to: z_stream())
        _ = unsafe inflateInit_(zlib, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
    }

    deinit {
        _ = unsafe inflateEnd(zlib)
        unsafe zlib.deallocate()
    }

    func decode(_ block: ByteBuffer) throws -> [String: String] {
        let malformed = HTTPError(.protocolViolation, "malformed SPDY headers")
        guard var plain = decompress(block), let count = plain.readInteger(as: UInt32.self) else {
            throw malformed
        }
        var headers: [String: String] = [:]
        for _ in 0..<count {
            guard let name = plain.readLengthPrefixedSlice(as: UInt32.self),
                let value = plain.readLengthPrefixedSlice(as: UInt32.self)
            else { throw malformed }
            headers[String(buffer: name).lowercased()] = String(buffer: value)
        }
        return headers
    }

    private func decompress(_ block: ByteBuffer) -> ByteBuffer? {
        var input: [UInt8] = Array(buffer: block)
        var output: [UInt8] = Array(repeating: 0, count: Self.blockBytesMax)
        let count: Int? = unsafe input.withUnsafeMutableBufferPointer { source in
            unsafe output.withUnsafeMutableBufferPointer { unsafe decompress(source, into: $0) }
        }
        return count.map { ByteBuffer(bytes: output[..<$0]) }
    }

    private func decompress(
        _ source: UnsafeMutableBufferPointer<UInt8>, into target: UnsafeMutableBufferPointer<UInt8>
    ) -> Int? {
        unsafe zlib.pointee.next_in = source.baseAddress
        unsafe zlib.pointee.avail_in = UInt32(source.count)
        unsafe zlib.pointee.next_out = target.baseAddress
        unsafe zlib.pointee.avail_out = UInt32(target.count)
        var result: Int32 = unsafe inflate(zlib, Z_SYNC_FLUSH)
        if result == Z_NEED_DICT {
            var preset = ByteBuffer()
            for word in Self.words.split(separator: ",") { preset.writeCounted(String(word)) }
            preset.writeString(Self.text)
            let bytes: [UInt8] = Array(buffer: preset)
            _ = unsafe inflateSetDictionary(zlib, bytes, UInt32(bytes.count))
            result = unsafe inflate(zlib, Z_SYNC_FLUSH)
        }
        let unused = unsafe Int(zlib.pointee.avail_out)
        return result == Z_OK && unused > 0 ? Self.blockBytesMax - unused : nil
    }
}

extension ByteBuffer {
    /// Writes a few short headers as a stored deflate block, which needs no compressor.
    package mutating func writeSPDYHeaders(_ headers: [String: String], isFirst: Bool) {
        var plain = ByteBuffer(integer: UInt32(headers.count))
        for (name, value) in headers {
            plain.writeCounted(name)
            plain.writeCounted(value)
        }
        if isFirst { writeInteger(UInt16(0x7801)) }
        // The empty block is a sync flush.
        for block in [plain, ByteBuffer()] {
            let length = UInt16(block.readableBytes)
            writeMultipleIntegers(UInt8(0), length, ~length, endianness: .little)
            writeImmutableBuffer(block)
        }
    }

    fileprivate mutating func writeCounted(_ text: String) {
        writeInteger(UInt32(text.utf8.count))
        writeString(text)
    }
}
