import Basics
import Objects

/// Makes images present as their pull policies say. Pure.
///
/// - A pull that runs out of room is repeated if an image has been removed since it began, or if
///   it shared the room with other pulls. Pulls that have lacked room run one at a time.
/// - A pull without progress fails. Its next attempt gets twice the time, so a slow one ends too.
/// - An image is never handed out if its removal overlapped the request.
struct ImagePulls: Sendable {
    /// A container or an image volume of a pod, by its name.
    enum User: Sendable, Hashable { case container(String), volume(String) }

    enum Output: Sendable {
        case effect(AgentEffect)
        case finished(uid: String, User, Result<RuntimeImage, RuntimeError>)
    }

    enum Phase: Sendable, Equatable {
        case finding
        case awaitingRemoval
        case pulling
        case awaitingRoom(problem: String)
        case queued(notBefore: MonotonicTime)
    }

    struct Request: Sendable {
        let pod: Object
        let user: User
        let name: String
        let policy: String
        let since: MonotonicTime
        var phase: Phase = .finding
        /// The ids of the images whose removal has overlapped its last lookup or pull.
        var removed: Set<String> = []
        /// It has run out of room before.
        var isRepeated: Bool = false
        /// Whether another pull would have more room than the last one had.
        var mayFit: Bool = false
        var progress: PullProgress
    }

    /// What has happened to a pod's pulls of one image since the last success.
    private struct History: Sendable {
        var stalls: Int = 0
        var lackedRoom: Bool = false
    }

    /// The runtime frees an image's space a little after its removal.
    private static let settleMilliseconds: UInt64 = 2_000

    var now: MonotonicTime
    var outputs: [Output] = []
    /// By ticket. An answer for a ticket that is not here is late, and is dropped.
    private(set) var requests: [Int: Request] = [:]
    /// The id of the image that is being removed.
    private(set) var removing: String?
    private var lastTicket: Int = 0
    /// By pod uid and image name.
    private var history: [String: [String: History]] = [:]

    init(now: MonotonicTime) { self.now = now }

    /// The requests that wait for `reclaimed`.
    var awaitingRoom: [Request] {
        requests.values.filter { if case .awaitingRoom = $0.phase { true } else { false } }
    }

    private var inOrder: [(key: Int, value: Request)] { requests.sorted { $0.key < $1.key } }

    // MARK: Pods

    /// Exactly one `.finished` follows.
    mutating func request(_ name: String, policy: String, for user: User, of pod: Object) {
        lastTicket += 1
        requests[lastTicket] = Request(
            pod: pod, user: user, name: name, policy: policy, since: now,
            progress: PullProgress(now: now))
        find(lastTicket)
    }

    mutating func interrupt(_ uid: String) {
        for (ticket, request) in inOrder where request.pod.uid == uid {
            outputs.append(.effect(.cancelImageWork(ticket: ticket)))
            finish(ticket, .failure(RuntimeError(RuntimeError.interrupted, "")))
        }
        advance()
    }

    mutating func forget(_ uid: String) { history[uid] = nil }

    // MARK: Answers

    mutating func found(_ ticket: Int, _ result: Result<ImagePresence, RuntimeError>) {
        guard let request: Request = requests[ticket] else { return }
        let name: String = request.name
        switch result {
        case .failure(let error): finish(ticket, .failure(error))
        case .success(.present(let image)) where request.policy != "Always":
            deliver(image, ticket, "Container image \"\(name)\" already present on machine")
        case .success(let presence) where request.policy == "Never":
            var problem = "is not on the node"
            if case .forbidden = presence {
                problem = "was pulled with credentials that the pod lacks"
            }
            let text = "image \"\(name)\" \(problem), and imagePullPolicy is Never"
            finish(ticket, .failure(RuntimeError("ErrImageNeverPull", text)))
        case .success where history[request.pod.uid]?[name]?.lackedRoom == true:
            requests[ticket]?.phase = .queued(notBefore: now)
            advance()
        case .success: pull(ticket)
        }
    }

    mutating func sampled(_ ticket: Int, _ sample: PullSample) {
        guard let request: Request = requests[ticket], request.phase == .pulling else { return }
        let (uid, name) = (request.pod.uid, request.name)
        var progress: PullProgress = request.progress
        let minutes: UInt64? = progress.stall(
            seenIn: sample, stalls: history[uid]?[name]?.stalls ?? 0, now: now)
        progress.hasCompany = requests.values.count { $0.phase == .pulling } > 1
        requests[ticket]?.progress = progress
        guard let minutes, !NodeMutant.isOn(.stalledPullWaits) else { return }
        history[uid, default: [:]][name, default: History()].stalls += 1
        outputs.append(.effect(.cancelImageWork(ticket: ticket)))
        outputs.append(.effect(.chore(.rotateMirrors(image: name, pullBegun: request.since))))
        pulled(ticket, .failure(.other("no progress in \(minutes) minutes")))
    }

    mutating func pulled(_ ticket: Int, _ result: Result<RuntimeImage, PullFailure>) {
        guard let request: Request = requests[ticket] else { return }
        switch result {
        case .success(let image):
            history[request.pod.uid]?[request.name] = nil
            let elapsed: UInt64 = now.milliseconds(since: request.since)
            deliver(image, ticket, "Successfully pulled image \"\(request.name)\" in \(elapsed)ms")
        case .failure(.noRoom(let problem)) where !NodeMutant.isOn(.pullReclaimsNothing):
            history[request.pod.uid, default: [:]][request.name, default: History()].lackedRoom =
                true
            requests[ticket]?.phase = .awaitingRoom(problem: problem)
        case .failure(.noRoom(let problem)), .failure(.other(let problem)):
            fail(ticket, request, problem)
        }
        advance()
    }

    // MARK: Room

    mutating func beginRemoval(of id: String) {
        removing = id
        for ticket in requests.keys { requests[ticket]?.removed.insert(id) }
    }

    mutating func endRemoval(succeeded: Bool) {
        removing = nil
        for (ticket, request) in inOrder {
            if succeeded { requests[ticket]?.mayFit = true }
            if request.phase == .awaitingRemoval { find(ticket) }
        }
    }

    /// All that could be removed for the waiting pulls is gone.
    mutating func reclaimed() {
        for (ticket, request) in inOrder {
            guard case .awaitingRoom(let problem) = request.phase else { continue }
            let due: MonotonicTime = now.advanced(milliseconds: Self.settleMilliseconds)
            requests[ticket]?.phase = .queued(notBefore: due)
            if !request.mayFit { fail(ticket, request, problem) }
        }
        advance()
    }

    /// Repeats the next queued pull, if it is its turn.
    mutating func advance() {
        guard !requests.values.contains(where: { $0.isRepeated && $0.phase == .pulling }) else {
            return
        }
        for (ticket, request) in inOrder {
            guard case .queued(let due) = request.phase else { continue }
            guard due <= now else { return outputs.append(.effect(.setTimer(.pulls, due))) }
            return pull(ticket, isRepeated: true)
        }
    }

    // MARK: Steps

    private mutating func find(_ ticket: Int) {
        guard var request: Request = requests[ticket] else { return }
        (request.phase, request.removed) = (.finding, removing.map { [$0] } ?? [])
        requests[ticket] = request
        outputs.append(.effect(.chore(.findImage(ticket: ticket, request.name, for: request.pod))))
    }

    private mutating func pull(_ ticket: Int, isRepeated: Bool = false) {
        guard var request: Request = requests[ticket] else { return }
        let others: [Int: Request] = requests.filter { $0.value.phase == .pulling }
        for (other, rival) in others {
            requests[other]?.progress.hasCompany = true
            if !rival.isRepeated { requests[other]?.mayFit = true }
        }
        (request.phase, request.removed) = (.pulling, removing.map { [$0] } ?? [])
        (request.isRepeated, request.mayFit) = (isRepeated, !isRepeated && !others.isEmpty)
        request.progress = PullProgress(now: now)
        requests[ticket] = request
        note("Pulling", "Pulling image \"\(request.name)\"", request)
        outputs.append(.effect(.chore(.pullImage(ticket: ticket, request.name, for: request.pod))))
    }

    private mutating func deliver(_ image: RuntimeImage, _ ticket: Int, _ message: String) {
        guard let request: Request = requests[ticket] else { return }
        if removing == image.id {
            requests[ticket]?.phase = .awaitingRemoval
        } else if request.removed.contains(image.id) {
            find(ticket)
        } else {
            note("Pulled", message, request)
            finish(ticket, .success(image))
        }
    }

    private mutating func fail(_ ticket: Int, _ request: Request, _ problem: String) {
        let text = "Failed to pull image \"\(request.name)\": \(problem)"
        finish(ticket, .failure(RuntimeError("ErrImagePull", text)))
    }

    private mutating func finish(_ ticket: Int, _ result: Result<RuntimeImage, RuntimeError>) {
        guard let request: Request = requests.removeValue(forKey: ticket) else { return }
        outputs.append(.finished(uid: request.pod.uid, request.user, result))
    }

    private mutating func note(_ reason: String, _ message: String, _ request: Request) {
        var event = PodEvent(reason, message)
        if case .container(let name) = request.user { event.container = name }
        outputs.append(.effect(.event(event, about: request.pod)))
    }
}
