import Basics
import Objects
import Views

/// One attempt to start a container. It gets its image, and then takes its steps in their order.
package struct ContainerStart: Sendable {
    package enum Step: Sendable {
        /// Waits until the pod's confinement and its NetworkPolicy rules are assured.
        case clear
        /// Reads what the container needs, and has the runtime create it. Answers `created`.
        case create
        /// Syncs the record for `SavedState.begun`. From here on the container counts as run, so
        /// all else that can fail comes before.
        case record
        /// Answers `running`.
        case run
    }

    package enum Progress: Sendable {
        case done
        case created(id: String)
        case running(RuntimeContainer)
    }

    package let container: ContainerDescription
    package let attempt: Int
    fileprivate let since: MonotonicTime
    /// Nil on a runtime without images.
    package fileprivate(set) var image: RuntimeImage?
    /// Empty until the container has been created.
    package fileprivate(set) var id: String = ""
    /// Those that have not begun.
    fileprivate var steps: [Step]
    fileprivate var running: RuntimeContainer?
    /// It ends at its next answer, unless the container has been created.
    fileprivate var isInterrupted: Bool = false
}

extension NodeCore {
    mutating func beginStart(of container: ContainerDescription, attempt: Int, in entry: Entry) {
        let (pod, name) = (entry.object, container.name)
        var steps: [ContainerStart.Step] = [.clear, .create, .record, .run]
        if NodeMutant.isOn(.startsBeforeRecord) { steps.swapAt(2, 3) }
        if !entry.lifecycle.pod.runsOnce(container) { steps.removeAll { $0 == .record } }
        pods[pod.uid]?.starts[name] = ContainerStart(
            container: container, attempt: attempt, since: now, steps: steps)
        guard settings.usesImages else {
            return continueStart(of: name, in: pod.uid, .success(.done))
        }
        let policy: String = CoreV1.Container(container.json).imagePullPolicy
        pulls.request(container.image, policy: policy, for: .container(name), of: pod)
    }

    mutating func continueStart(
        of name: String, in uid: String, _ result: Result<ContainerStart.Progress, RuntimeError>
    ) {
        guard var start: ContainerStart = pods[uid]?.starts[name] else { return }
        switch result {
        case .failure(let error): return end(start, in: uid, .failure(error))
        case .success(.created(let id)): start.id = id
        case .success(.running(let container)): start.running = container
        case .success(.done): break
        }
        if start.steps.isEmpty || (start.isInterrupted && start.id.isEmpty) {
            let error = RuntimeError(RuntimeError.interrupted, "")
            return end(start, in: uid, start.running.map { .success($0) } ?? .failure(error))
        }
        let step: ContainerStart.Step = start.steps.removeFirst()
        pods[uid]?.starts[name] = start
        begin(.start(step, start), for: uid)
    }

    private mutating func end(
        _ start: ContainerStart, in uid: String, _ result: Result<RuntimeContainer, RuntimeError>
    ) {
        let name: String = start.container.name
        pods[uid]?.starts[name] = nil
        effects.append(.startTimed(since: start.since))
        apply(uid) { lifecycle, now, wall in
            switch result {
            case .success(let started):
                lifecycle.containerStarted(
                    name, id: started.id, startedAt: started.startedAt, imageID: started.imageID,
                    now: now)
            case .failure(let error): lifecycle.containerFailed(name, error, now: now, wall: wall)
            }
        }
    }

    /// Ends the pod's pulls and its other waits that are under way.
    mutating func interrupt(_ uid: String) {
        effects.append(.interrupt(uid: uid))
        for name in (pods[uid]?.starts ?? [:]).keys {
            pods[uid]?.starts[name]?.isInterrupted = true
        }
        if !NodeMutant.isOn(.interruptionKeepsPull) { pulls.interrupt(uid) }
    }

    mutating func handle(_ output: ImagePulls.Output) {
        switch output {
        case .effect(let effect): effects.append(effect)
        case .finished(let uid, .container(let name), .failure(let error)):
            continueStart(of: name, in: uid, .failure(error))
        case .finished(let uid, .container(let name), .success(let image)):
            sweep?.spared.insert(image.id)
            pods[uid]?.starts[name]?.image = image
            continueStart(of: name, in: uid, .success(.done))
        case .finished(let uid, .volume, .failure(var error)):
            if ![RuntimeError.interrupted, "ErrImagePull"].contains(error.reason) {
                error.reason = "FailedMount"
            }
            resumeSetup(of: uid, after: .shell, failure: error)
        case .finished(let uid, .volume(let name), .success(let image)):
            sweep?.spared.insert(image.id)
            pods[uid]?.setup?.images[name] = image.id
            pods[uid]?.setup?.stage = .mounts
            resumeSetup(of: uid, after: .shell, failure: nil)
        }
    }
}
