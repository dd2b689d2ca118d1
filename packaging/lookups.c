// Replaces calls of the C library that would load shared libraries. Only the static program has
// this file; the linker's --wrap sends the calls here.
//
// A static glibc has the name services `files` and `dns` built in. It would load any other, such as
// mdns, resolve or sss, from the host, whose glibc is another release. So those are asked through
// the host's getent, when the built-in ones have no answer.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <netdb.h>
#include <nss.h>
#include <pwd.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

int __real_getaddrinfo(const char *, const char *, const struct addrinfo *, struct addrinfo **);
struct passwd *__real_getpwuid(uid_t);
int __real_initgroups(const char *, gid_t);
int mallctl(const char *, void *, size_t *, void *, size_t);

// Whether nsswitch.conf names other services for hosts.
static bool has_host_modules;

// Keeps the host's order of `files` and `dns`, and lets `resolve` stand for `dns`.
static void configure_hosts(void) {
    char line[512], order[64] = "";
    FILE *file = fopen("/etc/nsswitch.conf", "re");
    while (file && fgets(line, sizeof line, file)) {
        char *rest, *word;
        line[strcspn(line, "#")] = 0;
        if (!(word = strtok_r(line, ": \t\n", &rest)) || strcmp(word, "hosts")) continue;
        while ((word = strtok_r(NULL, ": \t\n", &rest))) {
            if (strpbrk(word, "[=]")) continue;
            bool is_files = !strcmp(word, "files"), is_dns = !strcmp(word, "dns");
            has_host_modules |= !is_files && !is_dns;
            // systemd-resolved also reads /etc/hosts.
            bool is_resolve = !strcmp(word, "resolve");
            if ((is_files || is_resolve) && !strstr(order, "files")) strcat(order, "files ");
            if ((is_dns || is_resolve) && !strstr(order, "dns")) strcat(order, "dns ");
        }
    }
    if (file) fclose(file);
    __nss_configure_lookup("hosts", *order ? order : "files dns");
}

__attribute__((constructor)) static void use_built_in_services(void) {
    static const char *const databases[] = {"passwd", "group", "initgroups", "services",
                                            "protocols"};
    for (size_t index = 0; index < sizeof databases / sizeof *databases; index++)
        __nss_configure_lookup(databases[index], "files");
    configure_hosts();
}

// What getent prints, or NULL if it finds nothing or the host has none.
static FILE *getent(const char *database, const char *key) {
    int output = memfd_create("getent", MFD_CLOEXEC);
    if (output < 0) return NULL;
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    posix_spawn_file_actions_addclosefrom_np(&actions, 3);
    char *const words[] = {"getent", "--", (char *)database, (char *)key, NULL};
    pid_t child;
    int status = 1;
    if (posix_spawnp(&child, words[0], &actions, NULL, words, environ) == 0)
        while (waitpid(child, &status, 0) < 0 && errno == EINTR) {}
    posix_spawn_file_actions_destroy(&actions);
    FILE *file = status == 0 && lseek(output, 0, SEEK_SET) == 0 ? fdopen(output, "r") : NULL;
    if (!file) close(output);
    return file;
}

int __wrap_getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                       struct addrinfo **result) {
    int error = __real_getaddrinfo(name, service, hints, result);
    struct addrinfo numeric = hints ? *hints : (struct addrinfo){0};
    bool is_unknown = error == EAI_NONAME || error == EAI_NODATA || error == EAI_AGAIN;
    if (!is_unknown || !name || !has_host_modules || numeric.ai_flags & AI_NUMERICHOST)
        return error;
    FILE *file = getent("ahosts", name);
    if (!file) return error;
    numeric.ai_flags |= AI_NUMERICHOST;
    struct addrinfo *first = NULL, **end = &first;
    char line[512], address[128], type[16];
    // Each address is listed once for each type of socket.
    while (fgets(line, sizeof line, file)) {
        if (sscanf(line, "%127s %15s", address, type) != 2 || strcmp(type, "STREAM")) continue;
        if (__real_getaddrinfo(address, service, &numeric, end) != 0) *end = NULL;
        while (*end) end = &(*end)->ai_next;
    }
    fclose(file);
    if (first) *result = first;
    return first ? 0 : error;
}

struct passwd *__wrap_getpwuid(uid_t user) {
    struct passwd *entry = __real_getpwuid(user);
    char key[16];
    snprintf(key, sizeof key, "%u", user);
    FILE *file = entry ? NULL : getent("passwd", key);
    if (!file) return entry;
    entry = fgetpwent(file);
    fclose(file);
    return entry;
}

int __wrap_initgroups(const char *user, gid_t primary) {
    static gid_t groups[NGROUPS_MAX];
    FILE *file = getent("initgroups", user);
    if (!file) return __real_initgroups(user, primary);
    size_t count = 0;
    groups[count++] = primary;
    // The line begins with the name, which may hold spaces.
    fseek(file, (long)strlen(user), SEEK_SET);
    while (count < NGROUPS_MAX && fscanf(file, "%u", &groups[count]) == 1) count++;
    fclose(file);
    return setgroups(count, groups);
}

// A static program has no table of its symbols. The allocation metrics look for the first of these.
// Without the second, swift-subprocess would fork the whole process for each program.
void *__wrap_dlsym(void *handle, const char *name) {
    (void)handle;
    if (!strcmp(name, "mallctl")) return (void *)mallctl;
    if (!strcmp(name, "posix_spawn_file_actions_addclosefrom_np"))
        return (void *)posix_spawn_file_actions_addclosefrom_np;
    return NULL;
}
