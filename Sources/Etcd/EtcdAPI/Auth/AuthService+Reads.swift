import Basics
import Documents
import EtcdMessages
import HTTP
import Keyspace
import LocalStore
import Store

extension AuthService {
    /// Lists are root's; who one is, and what one's roles are, everybody may know of themselves.
    func registerReads(on router: inout GRPCRouter) {
        router.unary(empty: "/etcdserverpb.Auth/UserList") { context, reply in
            read(context, reply) { state, permit throws(StoreError) in
                if let error = permit.refusalOfRoot { throw error }
                return listing(state.users.keys.sorted(by: isOrderedBefore))
            }
        }
        router.unary(empty: "/etcdserverpb.Auth/RoleList") { context, reply in
            read(context, reply) { state, permit throws(StoreError) in
                if let error = permit.refusalOfRoot { throw error }
                return listing(state.roles.keys.sorted(by: isOrderedBefore))
            }
        }
        router.unary("/etcdserverpb.Auth/UserGet") { message, context, reply in
            with(message, reply) { (request: AuthRequest) in
                read(context, reply) { state, permit throws(StoreError) in
                    if let error = permit.refusalOfRoot, request.name != permit.user {
                        throw error
                    }
                    guard let user = state.users[request.name] else { throw .userNotFound }
                    return listing(user.roles)
                }
            }
        }
        router.unary("/etcdserverpb.Auth/RoleGet") { message, context, reply in
            with(message, reply) { (request: AuthRequest) in
                read(context, reply) { state, permit throws(StoreError) in
                    let own = state.users[permit.user]?.roles ?? []
                    if let error = permit.refusalOfRoot, !own.contains(request.name) {
                        throw error
                    }
                    guard let permissions = state.permissions(ofRole: request.name) else {
                        throw .roleNotFound
                    }
                    return AuthRoleGetResponse(header: headers.header(), permissions: permissions)
                        .protobufBytes
                }
            }
        }
    }

    private func listing(_ names: [Bytes]) -> Bytes {
        AuthNamesResponse(header: headers.header(), names: names).protobufBytes
    }

    /// Answers from the newest state, after a look at who asks by that state.
    private func read(
        _ context: GRPCContext, _ reply: GRPCReply,
        _ answer: @escaping @Sendable (AuthState, AuthPermit) throws(StoreError) -> Bytes
    ) {
        auth.newestAuth { result in
            do throws(StoreError) {
                let snapshot = try result.get()
                guard let permit = try access.permit(context) else { return }
                reply(try answer(snapshot.state, snapshot.renewed(permit)))
            } catch {
                reply(GRPCStatus(error))
            }
        }
    }
}
