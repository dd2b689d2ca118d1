import Basics
import Host
import HostFiles

extension RuntimeSettings {
    /// Gives this process, and those that it starts, a kubelet's OOM score where the kernel allows.
    /// The private containerd gives no container a lower score than its own, and Martlet should
    /// outlive Guaranteed pods. Pods of the process runtime would inherit the score.
    func lowerOOMScore() {
        guard kind == .containerd || kind == .cri else { return }
        try? Files.write(Bytes("-999".utf8), to: "/proc/self/oom_score_adj")
    }
}
