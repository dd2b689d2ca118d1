#include <lmdb.h>
#include <stdbool.h>

/// Switches what getpid() answers on this thread. CMartlet's lmdb_identity.c defines it.
void martlet_assume_lmdb_identity(bool assumes);
