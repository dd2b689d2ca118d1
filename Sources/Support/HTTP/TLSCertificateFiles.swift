import Basics
import Glibc
import NIOSSL

/// The files of a certificate and its key, and the last pair in them that does.
struct TLSCertificateFiles: Sendable {
    /// Far more than any chain.
    private static let bytesMax = 1 << 18
    /// So long before its end a certificate is spoken of, once a day.
    private static let reminderDays: Int64 = 30
    private static let dayMilliseconds: UInt64 = 86_400_000

    private let chainPath: String
    private let keyPath: String
    private(set) var pair: TLSCertificate.Pair
    /// Of the files that the pair was read from.
    private var stamps: [[Int]]
    /// What was in the files when they were read last, and what is wrong with it.
    private var tried: (pair: TLSCertificate.Pair, flaw: String?)
    /// What stood in the way at the last look, and at how many in a row.
    private var trouble = (reason: "", looks: 0)
    private var remindsAt: MonotonicTime

    init(chainPath: String, keyPath: String, now: MonotonicTime) throws(HTTPError) {
        self.chainPath = chainPath
        self.keyPath = keyPath
        // Before the files are read: if one is replaced meanwhile, the next look finds it changed.
        stamps = [Self.stamp(chainPath), Self.stamp(keyPath)]
        pair = try Self.read(chainPath, keyPath)
        tried = (pair, nil)
        remindsAt = now
        if let flaw = flaw(of: pair) { throw HTTPError(.tls, flaw) }
    }

    /// - Returns: a line for the log.
    mutating func look(now: MonotonicTime) -> String? { renew() ?? reminder(now) }

    /// Takes what is in the files, if they have changed and it does.
    private mutating func renew() -> String? {
        let found = [Self.stamp(chainPath), Self.stamp(keyPath)]
        guard found != stamps else {
            trouble = ("", 0)
            return nil
        }
        let reason: String
        do throws(HTTPError) {
            let new = try Self.read(chainPath, keyPath)
            // Once only: a trial that fails costs memory that the TLS library does not give back.
            if new != tried.pair { tried = (new, flaw(of: new)) }
            guard let flaw = tried.flaw else {
                let isOther = new != pair
                (pair, stamps, trouble) = (new, found, ("", 0))
                return isOther ? "\(chainPath) was replaced: new connections show it" : nil
            }
            reason = flaw
        } catch {
            reason = error.message
        }
        // Two files are not replaced at once: what is still so at the next look is told.
        trouble = (reason, reason == trouble.reason ? trouble.looks + 1 : 1)
        return trouble.looks == 2
            ? "\(reason): new connections show the certificate from before" : nil
    }

    /// Once a day, in time.
    private mutating func reminder(_ now: MonotonicTime) -> String? {
        guard now >= remindsAt else { return nil }
        remindsAt = now.advanced(milliseconds: Self.dayMilliseconds)
        guard case .certificate(let own)? = try? pair.chain().first else { return nil }
        let end = WallTime(seconds: Int64(own.notValidAfter))
        guard end < WallTime.now().adding(seconds: Self.reminderDays * 86_400) else { return nil }
        return "\(chainPath) expires at \(end.rfc3339): put another in its place"
    }

    /// Has the TLS library try a pair, here where the names of the files are known.
    private func flaw(of pair: TLSCertificate.Pair) -> String? {
        guard let chain = try? pair.chain() else {
            return "\(chainPath) is not a certificate in PEM"
        }
        guard let key = try? pair.key() else { return "\(keyPath) is not a private key in PEM" }
        do {
            _ = try NIOSSLContext(
                configuration: .makeServerConfiguration(certificateChain: chain, privateKey: key))
            return nil
        } catch NIOSSLError.failedToLoadPrivateKey {
            return "\(keyPath) is not the key of \(chainPath)"
        } catch {
            return "\(chainPath) does not do for TLS: \(error)"
        }
    }

    /// What changes when a file is written to or another takes its place.
    private static func stamp(_ path: String) -> [Int] {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return [] }
        return [
            Int(truncatingIfNeeded: status.st_dev), Int(truncatingIfNeeded: status.st_ino),
            status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec,
        ]
    }

    private static func read(
        _ chainPath: String, _ keyPath: String
    ) throws(HTTPError) -> TLSCertificate.Pair {
        TLSCertificate.Pair(chainPEM: try text(chainPath), keyPEM: try text(keyPath))
    }

    private static func text(_ path: String) throws(HTTPError) -> String {
        guard let file = unsafe fopen(path, "re") else { throw unreadable(path) }
        defer { unsafe fclose(file) }
        var bytes = Bytes(repeating: 0, count: bytesMax)
        let count = unsafe fread(&bytes, 1, bytes.count, file)
        guard unsafe ferror(file) == 0 else { throw unreadable(path) }
        return String(decoding: bytes[..<count], as: UTF8.self)
    }

    private static func unreadable(_ path: String) -> HTTPError {
        HTTPError(.tls, "cannot read \(path): \(unsafe String(cString: strerror(errno)))")
    }
}
