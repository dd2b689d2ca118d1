import Documents
import Host
import PodRuntime

/// The seccomp profile for the built-in sandbox image. It allows a part of what containerd's
/// default profile does, which runc and crun take long to compile for each pod.
enum SandboxSeccomp {
    /// What busybox's `sh` and `sleep` call, and what runc and crun may call after they have loaded
    /// the profile. A name that an architecture lacks is ignored.
    private static let allowed: String = """
        access arch_prctl brk capget capset chdir clock_gettime clock_nanosleep close close_range \
        dup dup2 dup3 epoll_create1 epoll_ctl epoll_pwait epoll_wait eventfd2 execve execveat exit \
        exit_group faccessat faccessat2 fchdir fchown fcntl fstat fstatfs futex getcwd getdents64 \
        getegid geteuid getgid getpid getppid getrandom getrlimit gettid getuid ioctl kill lseek \
        madvise mmap mprotect munmap nanosleep newfstatat open openat openat2 pipe2 poll ppoll \
        prctl pread64 prlimit64 pselect6 read readlink readlinkat restart_syscall rseq \
        rt_sigaction rt_sigprocmask rt_sigreturn rt_sigsuspend sched_getaffinity sched_yield \
        select set_robust_list set_tid_address setgid setgroups setresgid setresuid setrlimit \
        setuid sigaltstack stat statfs statx tgkill uname vfork wait4 write writev
        """
    /// The flags of `clone` that make namespaces.
    private static let namespaceFlags: Int64 = 0x7e02_0000

    static func path(in files: ContainerdFiles) -> String { files.run + "/sandbox-seccomp.json" }

    /// Writes the profile unless it is there. Blocking.
    static func keep(in files: ContainerdFiles) throws(FileError) {
        let names: [JSON] = allowed.split(separator: " ").map { .string(String($0)) }
        let flags: JSON = [
            "index": 0, "op": "SCMP_CMP_MASKED_EQ", "value": .integer(namespaceFlags),
        ]
        let rules: [JSON] = [
            ["names": .array(names), "action": "SCMP_ACT_ALLOW"],
            ["names": ["clone"], "action": "SCMP_ACT_ALLOW", "args": [flags]],
        ]
        // With ENOSYS, a program falls back on an older call.
        let profile: JSON = [
            "defaultAction": "SCMP_ACT_ERRNO", "defaultErrnoRet": 38, "syscalls": .array(rules),
        ]
        try ContainerdFiles.keep(profile.description, at: path(in: files))
    }
}
