import Basics
public import Logging

/// A certificate with its chain and its key, which may be replaced while it is in use.
///
/// Whoever opens or accepts a connection asks for the pair, which is at hand: its files are looked
/// at elsewhere, every few seconds. Connections that are open go on as they are.
public final class TLSCertificate: Sendable {
    /// Both as PEM texts.
    public struct Pair: Sendable, Hashable {
        public var chainPEM: String
        public var keyPEM: String
    }

    private let latest: Locked<Pair>
    /// nil: the pair stays as it is. Locked for as long as reading takes.
    private let files: Locked<TLSCertificateFiles>?
    private let log: Logger

    public init(chainPEM: String, keyPEM: String) {
        latest = Locked(Pair(chainPEM: chainPEM, keyPEM: keyPEM))
        files = nil
        log = .silent
    }

    /// Reads the files, and reads them again when others have taken their place. What is wrong with
    /// those gets one line of `log`, and the pair from before stays in use.
    ///
    /// - Parameter isWatched: If not, nobody looks at the files but who calls `look`.
    public init(
        chainPath: String, keyPath: String, isWatched: Bool = true,
        log: Logger
    ) throws(HTTPError) {
        let files = try TLSCertificateFiles(chainPath: chainPath, keyPath: keyPath, now: .now())
        latest = Locked(files.pair)
        self.files = Locked(files)
        self.log = log
        if isWatched { CertificateLookout.shared.watch(self) }
    }

    /// What a new connection shows.
    public var pair: Pair { latest.withLock { $0 } }

    /// Looks at the files. Takes as long as their mount hangs: not for event loops.
    public func look() {
        guard let files else { return }
        let (pair, news) = files.withLock { files in
            let news = files.look(now: .now())
            return (files.pair, news)
        }
        latest.withLock { $0 = pair }
        if let news { log.info(news) }
    }

    /// Makes something of the pair: once, and again of every pair that takes its place.
    ///
    /// - Returns: what answers with that which goes for a new connection.
    public func making<Made: Sendable, Failure: Error>(
        _ make: @escaping @Sendable (Pair) throws(Failure) -> Made
    ) throws(Failure) -> @Sendable () -> Made {
        let pair = pair
        let latest = Locked((pair: pair, made: try make(pair)))
        return {
            latest.withLock { latest in
                let pair = self.pair
                if latest.pair != pair {
                    // Tried when it was read. Should it fail all the same, the old one stays.
                    latest = (pair, (try? make(pair)) ?? latest.made)
                }
                return latest.made
            }
        }
    }
}
