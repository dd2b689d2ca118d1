import Basics
import CEL
import Documents
import Kinds
import Objects

/// Searches one node's devices for a choice that meets all requests of a pod, by backtracking.
struct DeviceAllocator {
    struct Choice: Sendable {
        let claim: String
        let option: DeviceRequest.Option
        /// The option's place among its request's alternatives.
        let rank: Int
        let device: OfferedDevice
        /// What it takes of a shared device.
        let share: JSONObject?
    }

    /// For one pod. It bounds the depth of the search.
    static let devicesMax: Int = 128
    private static let claimDevicesMax: Int = 32

    private struct Partial {
        var stock: DeviceStock
        var choices: [Choice] = []
    }

    private let requests: [DeviceRequest]
    private let stock: DeviceStock
    private let budget: UInt64
    /// The devices that suit an option, by request and rank.
    private var candidates: [[Int]: [Choice]] = [:]
    /// The work so far, in units of CEL's cost.
    private(set) var cost: UInt64 = 0
    /// Why a selector could not be evaluated.
    private(set) var selectorFailure: String?

    init(_ requests: [DeviceRequest], _ stock: DeviceStock, budget: UInt64) {
        self.requests = requests
        self.stock = stock
        self.budget = budget
    }

    /// Nil if the devices do not suffice. Throws if a selector fails or the budget is spent.
    mutating func allocate() throws(Refusal) -> [Choice]? {
        try mayBeMet() ? try meet(0, Partial(stock: stock)) : nil
    }

    private mutating func mayBeMet() throws(Refusal) -> Bool {
        var byClaim: [(claim: Object, demands: [DeviceDemand])] = []
        for (index, request) in requests.enumerated() {
            guard let demand: DeviceDemand = try firstDemand(index) else { return false }
            // Which alternative a request gets is left to the search.
            guard request.options.count == 1 else { continue }
            if byClaim.last?.claim.name != request.claim.name {
                byClaim.append((request.claim, []))
            }
            byClaim[byClaim.count - 1].demands.append(demand)
        }
        for (claim, demands) in byClaim {
            for rule in claim.spec.path("devices", "constraints")?.elements ?? [] {
                let covered: [DeviceDemand] = demands.filter { $0.option.isCovered(by: rule) }
                try charge(covered.reduce(0) { $0 + $1.free.count })
                guard DeviceDemand.mayBeMet(covered, under: rule) else { return false }
            }
        }
        return DeviceDemand.mayBeMet(byClaim.flatMap(\.demands))
    }

    /// That of the first option which would have enough devices without the other requests.
    private mutating func firstDemand(_ index: Int) throws(Refusal) -> DeviceDemand? {
        let start = Partial(stock: stock)
        for (rank, option) in requests[index].options.enumerated() {
            if option.count == nil, stock.isIncomplete { continue }
            let all: [Choice] = try suitable(index, rank)
            let count: Int = option.count ?? all.count
            let free: [OfferedDevice] = all.filter { fits($0, index, start) }.map(\.device)
            if count > 0, count <= min(free.count, Self.claimDevicesMax) {
                return DeviceDemand(option: option, count: count, free: free)
            }
        }
        return nil
    }

    private mutating func charge(_ amount: Int) throws(Refusal) {
        cost = cost.saturatingAdd(UInt64(amount))
        guard cost > budget else { return }
        throw .final("node(s) were not searched in full, as the claims are too costly to allocate")
    }

    private mutating func meet(_ index: Int, _ partial: Partial) throws(Refusal) -> [Choice]? {
        guard index < requests.count else { return partial.choices }
        let earlier: Int = partial.choices.count { $0.claim == requests[index].claim.name }
        let room: Int = min(Self.claimDevicesMax - earlier, Self.devicesMax - partial.choices.count)
        for (rank, option) in requests[index].options.enumerated() {
            if option.count == nil, stock.isIncomplete { continue }
            let all: [Choice] = try suitable(index, rank)
            let count: Int = option.count ?? all.count
            guard count > 0, count <= room else { continue }
            try charge(all.count)
            let free: [Choice] = all.filter { fits($0, index, partial) }
            if let found = try pick(count, from: free[...], index, partial) { return found }
        }
        return nil
    }

    private mutating func pick(
        _ count: Int, from free: ArraySlice<Choice>, _ index: Int, _ partial: Partial
    ) throws(Refusal) -> [Choice]? {
        guard count > 0 else { return try meet(index + 1, partial) }
        var rest: ArraySlice<Choice> = free
        while rest.count >= count, let choice: Choice = rest.popFirst() {
            try charge(10 + partial.choices.count)
            guard fits(choice, index, partial) else { continue }
            var next: Partial = partial
            next.choices.append(choice)
            if !choice.option.isAdmin { next.stock.take(choice.device, share: choice.share) }
            if let found = try pick(count - 1, from: rest, index, next) { return found }
        }
        return nil
    }

    private func fits(_ choice: Choice, _ index: Int, _ partial: Partial) -> Bool {
        let device: OfferedDevice = choice.device
        let chosen: [Choice] = partial.choices
        // A claim's choices are adjacent. Indices spare the search a copy of each.
        let first: Int? = chosen.indices.first { chosen[$0].claim == choice.claim }
        let own: Range<Int> = (first ?? chosen.count)..<chosen.count
        guard device.isTolerated(by: choice.option.tolerations),
            device.isShared || !own.contains(where: { chosen[$0].device.id == device.id }),
            choice.option.isAdmin || partial.stock.canTake(device, share: choice.share)
        else { return false }
        for rule in requests[index].claim.spec.path("devices", "constraints")?.elements ?? []
        where choice.option.isCovered(by: rule) {
            let matched: String? = rule["matchAttribute"]?.stringValue
            let name: String = matched ?? rule["distinctAttribute"]?.stringValue ?? ""
            guard let value: JSON = device.attribute(name) else { return false }
            for other in own where chosen[other].option.isCovered(by: rule) {
                let isEqual: Bool = chosen[other].device.attribute(name) == value
                if isEqual != (matched != nil) { return false }
            }
        }
        return true
    }

    private mutating func suitable(_ index: Int, _ rank: Int) throws(Refusal) -> [Choice] {
        if let known: [Choice] = candidates[[index, rank]] { return known }
        let option: DeviceRequest.Option = requests[index].options[rank]
        let claim: String = requests[index].claim.name
        var found: [Choice] = []
        for device in stock.devices {
            try charge(10)
            guard try accepts(option, device, claim: claim),
                let share = device.share(for: option.json.path("capacity", "requests"))
            else { continue }
            found.append(
                Choice(
                    claim: claim, option: option, rank: rank, device: device,
                    share: device.isShared ? share : nil))
        }
        candidates[[index, rank]] = found
        return found
    }

    private mutating func accepts(
        _ option: DeviceRequest.Option, _ device: OfferedDevice, claim: String
    ) throws(Refusal) -> Bool {
        do throws(CELError) {
            for selectors in option.selectors {
                guard try selectors.accept(device.json, of: device.driver, cost: &cost) else {
                    return false
                }
            }
            return true
        } catch {
            let problem: Substring = error.description.prefix(200)
            let message = "CEL runtime error in claim \(claim), \(option.name): \(problem)"
            selectorFailure = message
            throw .final(message)
        }
    }
}
