#ifndef MARTLET_CRASH_GUARD_H
#define MARTLET_CRASH_GUARD_H

// If the calling thread crashes before the matching leave, the line "COMPONENT SUBJECT" is
// appended to `file` and reported on standard error. Of nested calls, the outermost counts.
void martlet_guard_enter(int file, const char *component, const char *subject);
void martlet_guard_leave(void);

#endif
