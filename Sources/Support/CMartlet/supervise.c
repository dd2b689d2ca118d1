#define _GNU_SOURCE
#include "supervise.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int signal_writer = -1;

static void note_signal(int number) {
    int before = errno;
    unsigned char byte = (unsigned char)number;
    ssize_t written = write(signal_writer, &byte, 1);
    (void)written;
    errno = before;
}

int martlet_signal_descriptor(bool with_children) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return -1;
    fcntl(ends[1], F_SETFL, O_NONBLOCK);
    signal_writer = ends[1];
    struct sigaction action = {.sa_handler = note_signal, .sa_flags = SA_RESTART};
    sigemptyset(&action.sa_mask);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    // A terminal that is closed; under nohup it stays ignored.
    struct sigaction hangup;
    sigaction(SIGHUP, NULL, &hangup);
    if (hangup.sa_handler != SIG_IGN) sigaction(SIGHUP, &action, NULL);
    if (with_children) sigaction(SIGCHLD, &action, NULL);
    signal(SIGPIPE, SIG_IGN);
    return ends[0];
}

static void nothing(int number) { (void)number; }

void martlet_survive_file_limit(void) {
    // A handler, because an ignored signal would stay so in programs that are started.
    struct sigaction action = {.sa_handler = nothing, .sa_flags = SA_RESTART};
    sigemptyset(&action.sa_mask);
    sigaction(SIGXFSZ, &action, NULL);
}

static void take_daemon_defaults(void) {
    umask(022);
    // Containers inherit this limit, and a shell's default of 1,024 is too low for servers.
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max < 1 << 20 ? files.rlim_max : 1 << 20;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
}

// dup2 leaves close-on-exec set on a descriptor that already has its number.
static void pass_on(int descriptor, int number) {
    if (dup2(descriptor, number) < 0 || fcntl(number, F_SETFD, 0) != 0) _exit(126);
}

pid_t martlet_spawn(
    const char *path, char *const arguments[], char *const environment[],
    struct martlet_launch launch) {
    pid_t parent = getpid();
    pid_t child = fork();
    if (child != 0) return child;
    // Only async-signal-safe calls from here on.
    if (launch.is_tied && (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent))
        _exit(126);
    if (launch.has_own_session) {
        setsid();
    } else {
        setpgid(0, 0);
    }
    if (launch.has_daemon_defaults) take_daemon_defaults();
    signal(SIGPIPE, SIG_DFL);
    // The threads of Swift's pool block signals, and the program would inherit that.
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    pass_on(launch.output, 1);
    pass_on(launch.output, 2);
    if (launch.fourth_descriptor >= 0) pass_on(launch.fourth_descriptor, 3);
    pass_on(open("/dev/null", O_RDONLY | O_CLOEXEC), 0);
    syscall(SYS_close_range, launch.fourth_descriptor >= 0 ? 4U : 3U, ~0U, 0U);
    execve(path, arguments, environment);
    _exit(127);
}

void martlet_name_thread(const char *name) { prctl(PR_SET_NAME, name); }
