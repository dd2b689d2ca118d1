// Process calls of the supervisor that Swift cannot make safely: fork, and signals as bytes.
#pragma once
#include <stdbool.h>
#include <sys/types.h>

/// From now on SIGINT, SIGTERM and SIGHUP, and SIGCHLD if asked for, write their number as a byte that
/// the descriptor answered reads; SIGPIPE is ignored. -1 and errno on failure. Handlers, not a
/// blocked mask: libdispatch's main thread waits with every signal unblocked.
int martlet_signal_descriptor(bool with_children);

/// A write that would pass the process's limit for files is an error from now on, and not the
/// end of the process. Programs that are started later are not concerned.
void martlet_survive_file_limit(void);

/// The fields are those of `ChildLaunch`. A `fourth_descriptor` of -1 stands for none.
struct martlet_launch {
    int output, fourth_descriptor;
    bool has_own_session, is_tied, has_daemon_defaults;
};

/// Starts `path` in a process group of its own. Answers the pid, or -1 and errno.
pid_t martlet_spawn(
    const char *path, char *const arguments[], char *const environment[],
    struct martlet_launch launch);

/// Names the calling thread, to 15 bytes.
void martlet_name_thread(const char *name);
