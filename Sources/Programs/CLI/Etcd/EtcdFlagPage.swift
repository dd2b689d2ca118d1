/// `docs/etcd-flags.md`, made from the table; a test compares the two.
public enum EtcdFlagPage {
    public static var text: String {
        let rows = EtcdFlag.all.map { flag in
            "| `--\(flag.name)` | \(flag.use.rawValue) | \(flag.note) |\n"
        }
        return head + rows.joined()
    }

    private static let head = """
        # etcd's flags at `martlet server`

        Without `--replica`, `martlet server` is one member of a store, described by etcd's flags:

        ```
        martlet server --name infra1 --data-dir infra1.etcd \\
          --listen-client-urls http://127.0.0.1:2379 \\
          --advertise-client-urls http://127.0.0.1:2379 \\
          --listen-peer-urls http://127.0.0.1:12380 \\
          --initial-advertise-peer-urls http://127.0.0.1:12380 \\
          --initial-cluster infra1=http://127.0.0.1:12380,infra2=http://127.0.0.1:22380 \\
          --initial-cluster-token etcd-cluster-1 --initial-cluster-state new
        ```

        Each flag has its variable, `ETCD_INITIAL_CLUSTER` for `--initial-cluster`; a flag goes
        before its variable, and a variable that etcd does not know is remarked on in the log.
        `--experimental-` before a flag's name is the same flag. Plaintext is for loopback only.
        The ids of members and cluster are those that etcd would make of the same flags.

        A new cluster begins when all of its members are there; etcd's begins with a majority. A
        member without a data directory asks the others first. If its cluster has begun it does not
        vote, whatever its flags say, until `martlet store member replace NAME` has rebuilt it.

        A member is added to a cluster with `etcdctl member add`, or `martlet store member add`, and
        started with what that prints, `--initial-cluster-state existing` among it. It votes once it
        has caught up.

        Let a supervisor start it again, as `martlet up` does with its own: where it finds damage it
        ends with exit code 1, and mends itself from its peers when it starts. For systemd that is
        `Restart=on-failure` with `RestartPreventExitStatus=70 71 72`.

        A cluster of kubeadm begins with one member, whose flags go on to name nobody it could ask.
        If its data directory is lost, start it with `--initial-cluster-state existing` and with
        all members in `--initial-cluster`.

        This table is printed by `martlet server --describe-etcd-flags`.

        | flag | here | |
        |---|---|---|

        """
}
