/// `docs/etcd-flags.md`, made from the table; a test compares the two.
public enum EtcdFlagPage {
    public static var text: String {
        let notesAbove: [String] = [""] + EtcdFlag.all.map(\.note)
        let rows: [String] = zip(EtcdFlag.all, notesAbove).map { flag, above in
            let note: String = flag.note == above ? "likewise" : flag.note
            return "| `--\(flag.name)` | \(flag.use.rawValue) | \(note) |\n"
        }
        return head + rows.joined()
    }

    private static let head = """
        # etcd flags for `martlet server`

        Given etcd's flags, `martlet server` runs one store member:

        ```
        martlet server --name infra1 --data-dir infra1.etcd \\
          --listen-client-urls http://127.0.0.1:2379 \\
          --advertise-client-urls http://127.0.0.1:2379 \\
          --listen-peer-urls http://127.0.0.1:12380 \\
          --initial-advertise-peer-urls http://127.0.0.1:12380 \\
          --initial-cluster infra1=http://127.0.0.1:12380,infra2=http://127.0.0.1:22380 \\
          --initial-cluster-token etcd-cluster-1 --initial-cluster-state new
        ```

        Each flag has an environment variable, such as `ETCD_INITIAL_CLUSTER`. Flags take
        precedence, and unknown variables are logged. The `--experimental-` prefix is accepted on
        any flag. Cluster and member ids match those that etcd derives from the same flags.

        An `http` client or peer port beyond loopback needs `--allow-plaintext` or
        `ETCD_ALLOW_PLAINTEXT=true`. Whoever reaches such a peer port can read and change all data,
        even with authentication on. Metrics ports need no opt-in.

        A new cluster needs all its members to start, where etcd needs a majority. A member without
        data asks its peers first. If the cluster has already started, it does not vote until
        `martlet store member replace NAME` has rebuilt it, regardless of its flags.

        To add a member, run `etcdctl member add` or `martlet store member add` and start it with
        the printed settings, including `--initial-cluster-state existing`. It votes once it has
        caught up.

        Run members under a supervisor. One that finds corruption exits with code 1 and repairs
        itself on restart. For systemd, use `Restart=on-failure` and
        `RestartPreventExitStatus=70 71 72`. `Type=notify` works.

        The first member of a kubeadm cluster has no peers in its flags. If it loses its data, start
        it with `--initial-cluster-state existing` and all members in `--initial-cluster`.

        This table is printed by `martlet server --describe-etcd-flags`.

        | flag | support | notes |
        |---|---|---|

        """
}
