// The parts of martlet-shim. One shim process holds one pod; see
// docs/internals/formats/pod-state.md.
#pragma once

#ifndef _GNU_SOURCE
#define _GNU_SOURCE  // every file includes this header first
#endif

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

enum {
    line_bytes_max = 16 * 1024,          // a longer log line is split into partial lines
    log_bytes_max = 10 * 1024 * 1024,    // then the log is rotated
    log_files_max = 5,                   // the current one included
    exec_output_bytes_max = 64 * 1024,   // what an exec may answer; the rest is dropped
    command_bytes_max = 4096,            // longest request line
    name_bytes_max = 320,                // container directory name or exec id
    taps_max = 16,                       // clients attached to one container
    relays_max = 1024,                   // streams of one pod
};

// ---- config.c: what the agent wants to run, read from NUL-terminated records ----

struct bind {
    char *source;
    char *target;
    bool read_only;
    bool is_directory;  // this and `tree` are set while the container's root is made
    int tree;           // a detached mount of the source
};

struct config {
    char *text;  // owns every string below
    char **args;
    char **env;
    struct bind *binds;
    char **hidden;
    size_t args_count, env_count, binds_count, hidden_count;
    gid_t groups[64];
    size_t groups_count;
    char *cwd;
    char *log;
    char *hostname;
    uid_t uid;
    gid_t gid;
    uint64_t capabilities;  // bit n keeps capability n
    bool isolated;          // own PID, mount, UTS and IPC namespaces; needs root
    bool read_only_root;
    bool has_seccomp;
    bool has_stdin, has_terminal, is_stdin_once;  // from the request line
};

// Reads and parses a file; returns 0 or an errno.
int config_read(const char *path, struct config *config);
void config_free(struct config *config);

// ---- cni.c: this program as containerd's CNI plugin ----

// `path` is where containerd found the program. Returns the exit status.
int cni_forward(const char *path);

// ---- log.c: the CRI log format ----

struct log {
    int fd;
    off_t bytes;
    char path[512];
};

struct stream {
    int fd;  // read end of the pipe; -1 after its end
    const char *name;
    size_t used;
    bool is_partial;  // the line has been begun by a partial record
    bool is_paused;   // not watched, because a tap is full
    int taps[taps_max];
    size_t taps_count;
    char line[line_bytes_max];
};

// RFC 3339 with nanoseconds and Z: 30 characters and a NUL.
void format_time(struct timespec time, char text[32]);
int log_open(struct log *log, const char *path);
void log_close(struct log *log);
// Reads what the pipe holds; returns false at its end.
bool stream_drain(struct stream *stream, struct log *log);
// Writes what is left of a line without an end.
void stream_finish(struct stream *stream, struct log *log);

// ---- rootfs.c: the file system a container sees ----

// Runs in the container's first process inside its new mount namespace; 0 or an errno, with
// `*stage` naming what failed.
int rootfs_enter(const struct config *config, const char *directory, const char **stage);

// ---- seccomp.c: the RuntimeDefault profile ----

// Filters the system calls of this process and its descendants; 0 or an errno. Needs no_new_privs.
int seccomp_install(void);

// ---- launch.c: processes ----

struct failure {
    int error;        // errno
    char stage[120];  // what failed, for people
};

// Starts the container's first process; its output goes to `out` and `err`, of which the callee
// closes neither. Returns the pid, or -1 with `failure` filled in. `*input` becomes the writing
// end of its standard input, its terminal, or -1.
pid_t launch_container(
    const struct config *config, const char *directory, int *input, int out, int err,
    struct failure *failure);
// Starts a command inside a container that runs (`container` is its first process) or, without
// isolation, beside it.
pid_t launch_exec(
    const struct config *config, pid_t container, int *input, int out, int err,
    struct failure *failure);
// Kills every process of which this one is the parent, but those in `kept`.
void kill_children(const pid_t *kept, size_t kept_count);

// ---- taps.c: copies of a container's output ----

// Returns the reading end of a new tap, or -1 and sets errno.
int taps_add(struct stream *stream);
// Whether a reader is behind. Also closes the taps whose readers are gone.
bool taps_are_full(struct stream *stream);
void taps_write(struct stream *stream, const char *bytes, size_t count);
void taps_close(struct stream *stream);

// ---- relay.c: exec, attach and port-forward ----

// Like fork. The child keeps the agent's connection and the given input, output and error
// descriptors, and calls one of the functions below.
pid_t relay_fork(int client, const int kept[3]);
_Noreturn void relay_exec(const struct config *config, pid_t container);
_Noreturn void relay_attach(void);
// Connects to the first of the comma-separated addresses that accepts.
_Noreturn void relay_port(uint16_t port, char *addresses);
