// swift-tools-version: 6.2
import PackageDescription

let package: Package = Package(
    name: "embedded-store",
    // In your own package: .package(url: "file:///path/to/martlet", branch: "main")
    dependencies: [.package(name: "martlet", path: "../..")],
    targets: [
        .executableTarget(
            name: "embedded-store",
            dependencies: [.product(name: "MartletStore", package: "martlet")])
    ]
)
