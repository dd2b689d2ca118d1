// swift-tools-version: 6.2
import PackageDescription

// A package of its own, so that Martlet does not depend on GRDB. It needs libsqlite3-dev.
let package: Package = Package(
    name: "embedded-bench",
    dependencies: [
        .package(name: "martlet", path: "../../.."),
        .package(url: "https://github.com/groue/GRDB.swift.git", from: "7.10.0"),
    ],
    targets: [
        .executableTarget(
            name: "embedded-bench",
            dependencies: [
                .product(name: "MartletStore", package: "martlet"),
                .product(name: "GRDB", package: "GRDB.swift"),
            ])
    ]
)
