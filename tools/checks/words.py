"""Keeps the users' manual short enough to be read: README.md and docs/ without docs/internals."""

from collections.abc import Iterator
from pathlib import Path

LIMIT = 50_000


def is_in_manual(page: Path) -> bool:
    return page == Path("README.md") or (
        page.is_relative_to("docs") and not page.is_relative_to("docs/internals"))


def excess_words(pages: list[Path]) -> Iterator[str]:
    """Counts as `wc -w` does, with code blocks, tables and generated pages."""
    count = sum(len(page.read_text().split()) for page in pages if is_in_manual(page))
    if count > LIMIT:
        yield (f"the users' manual has {count:,} words, and may have {LIMIT:,}; "
               "shorten it, or move what only contributors need to docs/internals")
