import Simulator
import Testing

@Suite struct SteeringTests {
    @Test func chosenFaultsAndReplicasReplaceTheDrawnOnes() throws {
        for seed in UInt64(1)...200 {
            var options = Simulation.Options(seed: seed)
            options.steering = try Steering(scenario: "bridge", only: ["clockJump", "drift"])
            let drawn = Simulation(options).scenario
            #expect(drawn.faults == [.clockJump, .bridge] && drawn.replicas >= 3)
            #expect(drawn.driftPerMille > 0 && drawn.rushingClients == 0 && !drawn.hasReadLeases)

            options.steering = try Steering(without: ["churn", "isolate"], replicas: 2)
            let less = Simulation(options).scenario
            #expect(less.replicas == 2)
            #expect(Set(less.faults).isDisjoint(with: [.churn, .splitChange, .isolateLeader]))
        }
    }

    @Test func shrinkingKeepsTheOtherChoices() throws {
        let steering = try Steering(scenario: "bridge", only: ["kill", "loss"], replicas: 5)
        #expect(
            steering.leavingOut(["kill", "users"])?.arguments.joined(separator: " ")
                == "--scenario bridge --only loss --replicas 5 --without users")
        #expect(steering.leavingOut(["pause"]) == nil)
        #expect(steering.leavingOut(["bridge"]) == nil)
        // Without any named fault, all would be back.
        #expect(try Steering(only: ["kill"]).leavingOut(["kill"]) == nil)
        let open = try Steering(without: ["kill"])
        #expect(open.leavingOut(["pause"])?.arguments == ["--without", "kill,pause"])
    }
}
