public import Keyspace

/// What etcd says about members, word for word: clients match on it.
extension StoreError {
    public static let memberNotFound = StoreError(.notFound, "etcdserver: member not found")
    public static let memberExists = StoreError(
        .failedPrecondition, "etcdserver: member ID already exist")
    public static let peerURLExists = StoreError(
        .failedPrecondition, "etcdserver: Peer URLs already exists")
    public static let notEnoughStarted = StoreError(
        .failedPrecondition,
        "etcdserver: re-configuration failed due to not enough started members")
    public static let notLearner = StoreError(
        .failedPrecondition, "etcdserver: can only promote a learner member")
    public static let learnerNotReady = StoreError(
        .failedPrecondition,
        "etcdserver: can only promote a learner member which is in sync with leader")
    public static let badTransferee = StoreError(
        .failedPrecondition, "etcdserver: bad leader transferee")
    public static let notLeader = StoreError(.failedPrecondition, "etcdserver: not leader")
    public static let badPeerURL = StoreError(
        .invalid, "etcdserver: given member URLs are invalid")
}
