extension StoreError {
    public static let userEmpty = StoreError(.invalid, "etcdserver: user name is empty")
    public static let roleEmpty = StoreError(.invalid, "etcdserver: role name is empty")
    public static let userExists = StoreError(
        .failedPrecondition, "etcdserver: user name already exists")
    public static let userNotFound = StoreError(
        .failedPrecondition, "etcdserver: user name not found")
    public static let roleExists = StoreError(
        .failedPrecondition, "etcdserver: role name already exists")
    public static let roleNotFound = StoreError(
        .failedPrecondition, "etcdserver: role name not found")
    public static let roleNotGranted = StoreError(
        .failedPrecondition, "etcdserver: role is not granted to the user")
    public static let permissionNotGranted = StoreError(
        .failedPrecondition, "etcdserver: permission is not granted to the role")
    public static let permissionNotGiven = StoreError(
        .invalid, "etcdserver: permission not given")
    public static let rootUserNotFound = StoreError(
        .failedPrecondition, "etcdserver: root user does not exist")
    public static let rootRoleNotFound = StoreError(
        .failedPrecondition, "etcdserver: root user does not have root role")
    public static let authNotEnabled = StoreError(
        .failedPrecondition, "etcdserver: authentication is not enabled")
    public static let authFailed = StoreError(
        .invalid, "etcdserver: authentication failed, invalid user ID or password")
    public static let invalidAuthManagement = StoreError(
        .invalid, "etcdserver: invalid auth management")
    public static let authRevisionOld = StoreError(
        .invalid, "etcdserver: revision of auth store is old")
    public static let invalidAuthToken = StoreError(
        .unauthenticated, "etcdserver: invalid auth token")
}
