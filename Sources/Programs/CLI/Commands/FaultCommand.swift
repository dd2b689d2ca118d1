import ArgumentParser
import Host
import HostFiles
import Launcher
import Replica
import Supervisor

/// `martlet fault`
struct FaultCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "fault", abstract: "Break a replica or a node of a local cluster on purpose.",
        discussion: """
            A fault lasts until `martlet fault heal`, or until the cluster stops. A new fault \
            replaces the target's old one. `martlet status` shows the faults that are set.
            """,
        subcommands: [Stop.self, Pause.self, Isolate.self, Delay.self, Heal.self])

    /// The arguments of the commands that set a fault.
    struct Targets: ParsableArguments, ChoosesCluster {
        @OptionGroup var place: ClusterFlags

        @Argument(
            help: ArgumentHelp(
                "A replica or a node, such as replica-1 or node-2.", valueName: "target"))
        var names: [String]

        var chosenCluster: ClusterFlags? { place }

        func set(_ fault: InjectedFault) async throws {
            let control = try FaultControl(place.directory)
            let record: FaultRecord = try await onThread { [names] in
                try control.set(fault, on: names)
            }
            for sentence in record.sentences { say(sentence) }
        }
    }

    struct Stop: ReportingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "stop", abstract: "Take replicas or nodes down, and keep them down.",
            discussion: "A replica is killed, as in a crash. A node ends with its pods.")

        @OptionGroup var targets: Targets

        func perform() async throws { try await targets.set(.stop) }
    }

    struct Pause: ReportingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "pause", abstract: "Freeze replicas, or the agents of nodes.",
            discussion: "Their connections stay open, but get no answer. A node's pods run on.")

        @OptionGroup var targets: Targets

        func perform() async throws { try await targets.set(.pause) }
    }

    struct Isolate: ReportingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "isolate", abstract: "Cut replicas or nodes off from the cluster.",
            discussion: """
                A replica loses all its peers, but clients still reach it. A node's agent loses \
                the servers, and its pods run on.
                """)

        @OptionGroup var targets: Targets

        func perform() async throws { try await targets.set(.isolate) }
    }

    struct Delay: ReportingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "delay", abstract: "Slow down the network of replicas or nodes.",
            discussion: """
                Adds \(FaultyNetwork.delayMilliseconds) ms in each direction between a replica \
                and its peers, or between a node's agent and the servers.
                """)

        @OptionGroup var targets: Targets

        func perform() async throws { try await targets.set(.delay) }
    }

    struct Heal: ReportingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "heal", abstract: "End all faults.",
            discussion: "It does not wait until the replicas and nodes have caught up.")

        @OptionGroup var place: ClusterFlags

        func perform() async throws {
            let control = try FaultControl(place.directory)
            let healed: [String] = try await onThread { try control.heal() }
            say(healed.isEmpty ? "no fault is set" : "healed " + healed.joined(separator: ", "))
        }
    }
}
