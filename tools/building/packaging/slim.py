"""Lets the linker drop what is unused in the Swift objects of archives. It changes them in place.

The compiler marks every public symbol's section as retained, for debuggers and dlsym. The static
program has no symbols for either. The runtime's own sections, `swift5_*`, keep the mark.
Swift throws no C++ exceptions and keeps frame pointers, so its unwind tables are excluded.

usage: python3 tools/building/packaging/slim.py ARCHIVE...
"""

import mmap
import struct
import sys
from collections.abc import Iterator

SHF_GNU_RETAIN, SHF_EXCLUDE = 0x200000, 0x80000000
ELF64_LITTLE_ENDIAN = b"\x7fELF\x02\x01"
# A section's name, flags, offset, size and link.
SECTION = struct.Struct("<I4xQ8xQQI20x")


def objects(archive: mmap.mmap) -> Iterator[int]:
    """The offset of each member that is an object."""
    header = len("!<arch>\n")
    while header < len(archive):
        start, size = header + 60, int(archive[header + 48:header + 58])
        if archive[start:start + 6] == ELF64_LITTLE_ENDIAN:
            yield start
        header = start + size + size % 2


def sections(archive: mmap.mmap, start: int) -> Iterator[tuple[bytes, int, int]]:
    """The name, the flags and the flags' offset of each section of one object."""
    table, count, names_index = struct.unpack_from("<40xQ12xHH", archive, start)
    table += start
    # Numbers that are too large for the file's header stand in the first section's.
    *_, large_count, large_index = SECTION.unpack_from(archive, table)
    if names_index == 0xffff:
        names_index = large_index
    names = start + SECTION.unpack_from(archive, table + names_index * SECTION.size)[2]
    for header in range(table, table + (count or large_count) * SECTION.size, SECTION.size):
        name, flags, *_ = SECTION.unpack_from(archive, header)
        yield archive[names + name:archive.find(b"\0", names + name)], flags, header + 8


def slim(archive: mmap.mmap, start: int) -> None:
    found = list(sections(archive, start))
    if not any(name == b".swift_modhash" for name, _, _ in found):
        return
    for name, flags, offset in found:
        if name.startswith((b".text", b".rodata", b".data")):
            struct.pack_into("<Q", archive, offset, flags & ~SHF_GNU_RETAIN)
        elif name in (b".eh_frame", b".rela.eh_frame", b".swift_modhash"):
            struct.pack_into("<Q", archive, offset, flags | SHF_EXCLUDE)


def main(paths: list[str]) -> None:
    for path in paths:
        with open(path, "r+b") as file, mmap.mmap(file.fileno(), 0) as archive:
            for start in objects(archive):
                slim(archive, start)


if __name__ == "__main__":
    main(sys.argv[1:])
