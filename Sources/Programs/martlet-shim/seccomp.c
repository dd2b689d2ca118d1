// The process runtime's RuntimeDefault profile. It refuses the system calls that make namespaces or
// mounts, load code into the kernel, or use kernel state that containers share with the host.
#include "shim.h"

#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#if defined(__x86_64__)
#define NATIVE_ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define NATIVE_ARCHITECTURE AUDIT_ARCH_AARCH64
#endif

#ifdef NATIVE_ARCHITECTURE

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define FAIL(error) BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (error))
#define ALLOW BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define FAIL_IF(test, value, error) BPF_JUMP(BPF_JMP | (test) | BPF_K, (value), 0, 1), FAIL(error)
#define REFUSE(name) FAIL_IF(BPF_JEQ, SYS_##name, EPERM)
// Runs the next `count` instructions only for that call.
#define ONLY(name, count) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##name, 0, (count))

enum {
    // The last call of Linux 6.1. Later ones look absent, and so do those of the x32 ABI.
    last_known_call = 450,
    namespace_flags = CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER
        | CLONE_NEWPID | CLONE_NEWNET,
};

static struct sock_filter instructions[] = {
    LOAD(arch),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, NATIVE_ARCHITECTURE, 1, 0),
    FAIL(ENOSYS),
    LOAD(nr),
    FAIL_IF(BPF_JGT, last_known_call, ENOSYS),
    // A filter cannot read the flags of clone3. C libraries fall back to clone.
    FAIL_IF(BPF_JEQ, SYS_clone3, ENOSYS),
    ONLY(clone, 4), LOAD(args[0]), FAIL_IF(BPF_JSET, namespace_flags, EPERM), ALLOW,
    ONLY(socket, 6), LOAD(args[0]),
    FAIL_IF(BPF_JEQ, AF_VSOCK, EPERM), FAIL_IF(BPF_JEQ, AF_ALG, EPERM), ALLOW,
    REFUSE(unshare), REFUSE(setns),
    REFUSE(mount), REFUSE(umount2), REFUSE(pivot_root), REFUSE(open_tree), REFUSE(move_mount),
    REFUSE(fsopen), REFUSE(fsconfig), REFUSE(fsmount), REFUSE(fspick), REFUSE(mount_setattr),
    REFUSE(open_by_handle_at), REFUSE(quotactl), REFUSE(quotactl_fd), REFUSE(fanotify_init),
    REFUSE(init_module), REFUSE(finit_module), REFUSE(delete_module), REFUSE(bpf),
    REFUSE(kexec_load), REFUSE(kexec_file_load), REFUSE(reboot), REFUSE(swapon), REFUSE(swapoff),
    REFUSE(add_key), REFUSE(request_key), REFUSE(keyctl), REFUSE(syslog), REFUSE(acct),
    REFUSE(perf_event_open), REFUSE(userfaultfd), REFUSE(kcmp), REFUSE(pidfd_getfd),
    REFUSE(io_uring_setup), REFUSE(io_uring_enter), REFUSE(io_uring_register),
    REFUSE(migrate_pages), REFUSE(move_pages),
#ifdef __x86_64__
    REFUSE(iopl), REFUSE(ioperm), REFUSE(uselib), REFUSE(ustat), REFUSE(sysfs),
#endif
    ALLOW,
};

int seccomp_install(void) {
    struct sock_fprog program = {sizeof instructions / sizeof instructions[0], instructions};
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0 ? 0 : errno;
}

#else

int seccomp_install(void) { return ENOTSUP; }

#endif
