// Nothing calls this module: the linker puts its functions in place of those of the C library.
