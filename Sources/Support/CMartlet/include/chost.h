#pragma once

/// Creates an anonymous in-memory file that is closed on exec. Returns -1 on failure.
int martlet_memory_file(void);
