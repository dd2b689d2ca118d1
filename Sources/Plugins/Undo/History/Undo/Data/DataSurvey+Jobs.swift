import Basics
import Documents
import Kinds
import Objects
import PodRules
import Rewinding
import Views

/// Which Jobs may have changed the data to suit the settings that are taken back.
extension DataSurvey {
    private static let migrationWords: [String] = [
        "migrat", "schema", "alembic", "flyway", "liquibase", "db upgrade", "db-upgrade",
    ]

    static func migrates(_ container: CoreV1.Container) -> Bool {
        let words = [container.name, container.image] + container.command + container.args
        return saysMigration(words.joined(separator: " "))
    }

    private static func saysMigration(_ text: String) -> Bool {
        let lower = text.lowercased()
        return migrationWords.contains { lower.contains($0) }
    }

    var migrations: [DataMismatch] {
        guard !(newerJobs + olderJobs).isEmpty else { return [] }
        let edited = changes.filter { $0.old.podTemplate.json != $0.new.podTemplate.json }
        let settings = Set(
            changes.filter { $0.old.texts != $0.new.texts }.map { ObjectName($0.old) })
        let affected: [Workload] =
            edited.flatMap { [Workload($0.old), Workload($0.new)] }
            + workloads.filter { $0.controllerOwner == nil }.map(Workload.init)
            .filter { !$0.inputs.isDisjoint(with: settings) }
        let images = Set(
            edited.flatMap {
                Set(Workload($0.old).images.values).subtracting(Workload($0.new).images.values)
            })
        let (sources, inputs) = (
            Set(affected.flatMap(\.mounts).map(\.source)), Set(affected.flatMap(\.inputs))
        )
        func concerns(_ job: Workload, isNewer: Bool) -> Bool {
            let isNamed =
                Self.saysMigration(job.object.name)
                || job.spec.allContainers.contains(where: Self.migrates)
            let hook = job.object.annotation("helm.sh/hook")
            let isRoutine =
                job.object.controllerOwner?.kind == "CronJob" || hook?.hasPrefix("test") == true
            guard Self.hasRun(job.object), isNamed || !isRoutine else { return false }
            // A pipeline migrates with the new image before it rolls that out.
            if !images.isDisjoint(with: job.images.values) { return true }
            guard isNewer else { return false }
            let isOwn = ownJobs?.contains(ObjectName(job.object)) ?? true
            return isOwn && (isNamed || hook?.contains("upgrade") == true)
                || isNamed && !images.isEmpty
                || job.mounts.contains { sources.contains($0.source) }
                || job.inputs.contains { inputs.contains($0) && (isNamed || $0.kind == .secret) }
        }
        let found: [Workload] =
            olderJobs.map(Workload.init).filter { concerns($0, isNewer: false) }
            + newerJobs.map(Workload.init).filter { concerns($0, isNewer: true) }
        var seen: Set<String> = []
        return found.filter { seen.insert($0.object.name).inserted }.map {
            DataMismatch(
                $0.object, nil, claims: claimNames($0.mounts),
                "has run, and what it did to the data stays; if that was a migration, the earlier "
                    + "version may not work with the migrated data")
        }
    }

    /// A Job that has failed may have done a part of its work.
    private static func hasRun(_ job: Object) -> Bool {
        let status = BatchV1.Job(job).status
        return status.succeeded > 0 || status.failed > 0 || status.ready ?? 0 > 0
    }
}
