import ArgumentParser

/// `--data-dir`, for the commands that by default act on the cluster of `martlet up`.
struct LocalDataDirFlag: ParsableArguments {
    @Option(help: "Cluster data directory.")
    var dataDir: Defaulted = Defaulted(ContainerImage.localDataDir)
}
