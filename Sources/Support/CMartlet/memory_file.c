#define _GNU_SOURCE
#include "chost.h"

#include <sys/mman.h>

int martlet_memory_file(void) { return memfd_create("martlet", MFD_CLOEXEC); }
