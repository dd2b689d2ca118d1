import Launcher
import Testing

struct ReadyLineTests {
    @Test(arguments: ["KUBECONFIG='/a; next: b' kubectl", "sudo kubectl --kubeconfig /a"])
    func aContextMakesTheKubeconfigNeedless(program: String) {
        let start = "ready: 3 replicas, 1 node; next: "
        #expect(
            Launcher.withPlainKubectl(start + program + " get nodes")
                == start + "kubectl get nodes")
    }

    @Test(arguments: ["ready: store at a; next: martlet store status", "a; next: b get nodes"])
    func otherLinesStay(line: String) { #expect(Launcher.withPlainKubectl(line) == line) }
}
