/// What holds for Services unless the cluster is configured otherwise.
public enum ServiceDefaults {
    public static let nodePorts: ClosedRange<Int> = 30_000...32_767
}
