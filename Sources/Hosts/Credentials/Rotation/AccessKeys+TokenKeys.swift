package import Host
package import HostFiles
package import Tokens

/// `pki/service-account.key` also identifies the cluster's backups and encrypts its settings, so a
/// rotation leaves it alone and keeps the keys for tokens in a file beside it.
extension AccessKeys {
    private var ringPath: String { directory.pkiPath + "/service-account-keys.pem" }

    /// The keys that sign and verify ServiceAccount tokens.
    package func tokenKeys() throws(HostError) -> TokenKeyRing {
        let file = StateFile<TokenKeyRing>(text: ringPath) { try TokenKeyRing(pem: $0) }
        let first: TokenKey = try tokenKey()
        return try file.advising("copy it from another server or a backup").get()
            ?? TokenKeyRing(signing: first)
    }

    /// Takes the keys that the flags name. Backups and joining servers then have them too.
    package func rotateTokenKeys(_ options: AccessOptions) throws(HostError) {
        let (signing, verifying): (TokenKey?, [TokenKey]?) = try options.readTokenKeys()
        guard signing != nil || verifying != nil else { return }
        let present: TokenKeyRing = try tokenKeys()
        let next: TokenKeyRing = present.rotated(signing: signing, verifying: verifying)
        guard next.pem != present.pem else { return }
        try Files.save(ringPath, text: next.pem, mode: 0o600)
        try Files.syncFolder(of: ringPath)
    }
}
