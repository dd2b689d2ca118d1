// swift-tools-version: 6.2
import PackageDescription

let package: Package = Package(
    name: "plugin",
    // In your own package, use .package(url:branch:) with the address of Martlet's repository.
    dependencies: [.package(name: "martlet", path: "../..")],
    targets: [
        .executableTarget(
            name: "plugin", dependencies: [.product(name: "MartletPlugin", package: "martlet")])
    ]
)
