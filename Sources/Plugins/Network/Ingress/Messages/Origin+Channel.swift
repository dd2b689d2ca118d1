import Basics
import IngressRoutes
import NIOCore

extension Origin {
    convenience init(
        _ channel: any Channel, client: Client, isTLS: Bool, serverName: String? = nil,
        clientAuthorities: String? = nil, gatewayAddress: IPAddress? = nil, servesIngresses: Bool
    ) {
        self.init(
            client, local: channel.localAddress?.ipAddress ?? "localhost",
            port: channel.localAddress?.port ?? 0, isTLS: isTLS, serverName: serverName,
            clientAuthorities: clientAuthorities, gatewayAddress: gatewayAddress,
            servesIngresses: servesIngresses)
    }
}
