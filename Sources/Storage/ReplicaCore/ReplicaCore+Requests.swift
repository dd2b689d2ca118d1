import Basics
import Keyspace
import Raft

extension ReplicaCore {
    func submitWrites() {
        guard !queued.writes.isEmpty else { return }
        // In place: nobody else has the payloads yet.
        if raft?.role == .leader {
            for index in queued.writes.indices { stamp(&queued.writes[index].payload) }
        }
        var writes = queued.writes
        queued.writes = []
        guard divergence == nil, !isCutOff else {
            // What they answer would come from the wrong state, or never.
            for write in writes { write.done(.failure(.outOfService)) }
            return
        }
        if isScreening {
            writes.removeAll { write in
                guard let error = refusal(of: write.payload) else { return false }
                write.done(.failure(error))
                return true
            }
            guard !writes.isEmpty else { return }
        }
        var payloads = writes.map(\.payload)
        // What is too much now waits until more is committed, and the small ones need not wait.
        if raft?.role == .leader, case let room = room(for: payloads), room < payloads.count {
            queued.writes = Array(writes[room...])
            writes.removeSubrange(room...)
            payloads.removeSubrange(room...)
            guard !writes.isEmpty else { return }
        }
        guard let proposal = raft?.propose(payloads) else {
            for write in writes { write.done(.failure(.outOfService)) }
            return
        }
        switch proposal {
        case .accepted(let first, let term):
            for (position, write) in writes.enumerated() {
                waiting.proposed(write, index: first + UInt64(position), term: term)
            }
        case .notLeader(leader: 0), .transferring, .refused:
            waiting.hold(writes)
        case .notLeader(let leader):
            forward(writes, to: leader)
        }
    }

    /// Notes the time in a command that this leader proposes. It never goes back here; a new
    /// leader's clock may stand before the old one's.
    func stamp(_ payload: inout Bytes) {
        Command.stamp(&payload, milliseconds: clock.stamp(wall: environment.wallMilliseconds()))
    }

    private func forward(_ writes: [PendingWrite], to leader: UInt64) {
        guard environment.isUp(leader) else { return waiting.hold(writes) }
        let term: UInt64? = originTerm(for: leader)
        let requests: [PeerRequest] = writes.map { write in
            let number: UInt64 = asked.add(.write(write), to: leader, term: term)
            guard let term else {
                return PeerRequest(number: number, body: .propose(write.payload))
            }
            let origin = CommandOrigin(member: memberID, number: number, term: term)
            return PeerRequest(number: number, body: .propose(origin.added(to: write.payload)))
        }
        if Mutant.isOn(.writesAgain) { _ = environment.send(requests, to: leader) }
        if !environment.send(requests, to: leader) {
            for request in requests { _ = asked.take(request.number) }
            waiting.hold(writes)
        }
    }

    func submitReads() {
        guard !queued.reads.isEmpty else { return }
        let batch = queued.reads
        queued.reads = []
        guard raft != nil, isStateKnown, !isCutOff else {
            for read in batch { read.done(.failure(.outOfService)) }
            return
        }
        raft?.readIndex(reads.ask(batch))
    }

    func submitQuestions() {
        guard !queued.questions.isEmpty else { return }
        let questions = queued.questions
        queued.questions = []
        for var question in questions {
            guard let raft, !isCutOff else {
                question.done(.failure(.outOfService))
                continue
            }
            if raft.role == .leader {
                if !answer(&question) { queued.questions.append(question) }
            } else if raft.leader != 0 {
                let number = asked.add(.question(question), to: raft.leader)
                let request = PeerRequest(number: number, body: .question(question.question))
                if !environment.send([request], to: raft.leader) {
                    _ = asked.take(number)
                    queued.questions.append(question)
                }
            } else {
                queued.questions.append(question)
            }
        }
    }

    func submitLateQuestions() {
        guard !queued.lateQuestions.isEmpty else { return }
        queued.questions += queued.lateQuestions
        queued.lateQuestions = []
        submitQuestions()
    }

    /// As leader. False if it cannot be said yet.
    private func answer(_ question: inout PendingQuestion) -> Bool {
        switch question.question {
        case .changeMembers(let request):
            beginMemberChange(request, deadline: question.deadline, question.done)
        case .transferLeadership(let id):
            beginTransfer(to: id, deadline: question.deadline, question.done)
        case .leaseKeepAlive, .leaseRemaining: return answerLease(&question)
        }
        return true
    }

    /// A follower's requests. The answers leave before the entries that they speak of, on the
    /// same connection.
    ///
    /// - Parameter share: of the memory for requests, kept as long as one of them is.
    func answer(_ requests: [PeerRequest], from peer: UInt64, _ share: BudgetShare?) {
        var answers: [PeerAnswer] = []
        var numbers: [UInt64] = []
        var payloads: [Bytes] = []
        for request in requests {
            switch request.body {
            case .propose(let payload):
                guard !payload.isEmpty else { continue }
                if let error = refusal(of: payload) {
                    answers.append(PeerAnswer(number: request.number, body: .failed(error)))
                    continue
                }
                if CommandOrigin(of: payload).map(takes) ?? true {
                    numbers.append(request.number)
                    payloads.append(payload)
                } else {
                    if answers.isEmpty { answers.append(ownAnnouncement.answer) }
                    answers.append(PeerAnswer(number: request.number, body: .tryAgain))
                }
            case .question(let question):
                answer(question, number: request.number, from: peer)
            }
        }
        if raft?.role == .leader {
            for index in payloads.indices { stamp(&payloads[index]) }
            let room = room(for: payloads)
            if room < payloads.count {
                let later = zip(numbers[room...], payloads[room...]).map { number, payload in
                    PeerRequest(number: number, body: .propose(payload))
                }
                queued.postponed.append(
                    PostponedRequests(peer: peer, requests: later, share: share))
                payloads.removeSubrange(room...)
                numbers.removeSubrange(room...)
            }
        }
        guard !payloads.isEmpty else {
            if !answers.isEmpty { environment.send(answers, to: peer) }
            return
        }
        switch raft?.propose(payloads) {
        case .accepted(let first, let term):
            raft?.awaited(by: peer)
            for (position, number) in numbers.enumerated() {
                answers.append(
                    PeerAnswer(
                        number: number,
                        body: .proposed(index: first + UInt64(position), term: term)))
            }
        case .notLeader, .transferring, .refused, nil:
            answers += numbers.map { PeerAnswer(number: $0, body: .tryAgain) }
        }
        environment.send(answers, to: peer)
    }

    /// Followers' requests that had to wait.
    func submitPostponed() {
        guard !queued.postponed.isEmpty else { return }
        let late = queued.postponed
        queued.postponed = []
        for batch in late { answer(batch.requests, from: batch.peer, batch.share) }
    }

    private func answer(_ question: PeerQuestion, number: UInt64, from peer: UInt64) {
        let environment = environment
        var asked = PendingQuestion(
            question: question, deadline: now.advanced(milliseconds: 60_000)
        ) { result in
            let body: PeerAnswer.Body =
                switch result {
                case .success(let value): .value(value)
                case .failure(let error): .failed(error)
                }
            environment.send([PeerAnswer(number: number, body: body)], to: peer)
        }
        if raft?.role == .leader, answer(&asked) { return }
        guard leases.isActive else {
            return environment.send([PeerAnswer(number: number, body: .tryAgain)], to: peer)
        }
        queued.questions.append(asked)
    }

    func take(_ answers: [PeerAnswer], from peer: UInt64) throws(ReplicaFailure) {
        for answer in answers {
            if let announcement = Announcement(answer: answer) {
                announcements.take(announcement, from: peer)
                try learn(announcement.clusterVersion)
                continue
            }
            if space.isAside { noteProbe(answer) }
            guard let (asked, what) = asked.take(answer.number) else { continue }
            switch (answer.body, what) {
            case (.proposed(let index, let term), .write(let write)):
                if index > keyspace.appliedIndex, term < keyspace.appliedTerm {
                    // A later leader's entries stand there.
                    queued.writes.append(write)
                } else if index > keyspace.appliedIndex {
                    waiting.proposed(write, index: index, term: term)
                } else {
                    // The answer came behind what it speaks of: the result is gone.
                    write.done(.failure(.leaderChanged))
                }
            case (.value(let value), .question(let question)):
                question.done(.success(value))
            case (.tryAgain, .write(let write)):
                // Another leads by now, or will in a moment.
                if let raft, raft.leader != 0, raft.leader != asked {
                    queued.writes.append(write)
                } else {
                    waiting.hold([write])
                }
            case (.tryAgain, .question(let question)):
                queued.lateQuestions.append(question)
            case (.failed(let error), _):
                what.fail(error)
            default:
                what.fail(.leaderChanged)
            }
        }
    }

    func expireRequests() {
        let error = StoreError.timeout
        waiting.expire(now, error)
        queued.expire(now, error)
        asked.expire(now)
        settings.metrics.readIndexesFailed.add(reads.expire(now, error))
        leases.expireRenewals(now, error)
        // Held because the connection to the leader was down, or the leader was not ready.
        if raft?.leader != 0 {
            queued.writes = waiting.takeHeld() + queued.writes
            submitWrites()
        }
        submitQuestions()
    }

    /// The end: everybody gets an answer, those who come later too.
    func submitFailures(_ error: StoreError) {
        resignLeases()
        queued.failAll(error)
        waiting.failAll(error)
        asked.failAll(error)
        reads.failAll(error)
        changes.task.take()?.done(.failure(error))
        handover.endTransfers(.failure(error))
        environment.refuseInputs(error)
    }
}
