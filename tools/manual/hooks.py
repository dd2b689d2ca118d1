"""Adapts the pages, whose links are written for a checkout, to the site that MkDocs builds."""

import html
import posixpath
import re
from pathlib import Path
from typing import Any

from mkdocs.plugins import get_plugin_logger
from mkdocs.structure.files import File

# The pages outside docs/, with their names on the site.
ROOT_PAGES: dict[str, str] = {
    "README.md": "quick-start.md", "CHANGELOG.md": "changelog.md", "SECURITY.md": "security.md"}
# Code is matched first, so that text in it that looks like a link stays as it is.
CODE_OR_LINK = re.compile(
    r"(?ms)^ *```.*?^ *```|`[^`]*`"
    r"|\[(?P<text>(?:`[^`]*`|[^\[\]`])*)\]\((?P<path>[^)\s#:]+)(?P<anchor>#[^)\s]*)?\)")
CODE = re.compile(r"(?s)<pre(?P<rest>[^>]*>(?P<text>.*?)</pre>)")
# A command of a session, with its continued lines or its here-document.
COMMAND = re.compile(r"(?m)^\w*\$ (.*<<END\n(?:.*\n)*?END$|(?:.*\\\n)*.*)")
# In search results, these rank below the guides. Folders say so in their .meta.yml.
BOOSTS: dict[str, float] = {"changelog.md": 0.2}


def on_files(files: Any, config: Any) -> None:
    root = Path(config.config_file_path).parent
    for source, name in ROOT_PAGES.items():
        files.append(File.generated(config, name, abs_src_path=str(root / source)))


def on_page_markdown(markdown: str, page: Any, config: Any, **_: Any) -> str:
    """Points links at the site's pages. A link into the source becomes the path of its file."""
    if boost := BOOSTS.get(page.file.src_uri):
        page.meta["search"] = {"boost": boost}
    folder = posixpath.dirname(page.file.src_uri)
    origin = "" if page.file.src_uri in ROOT_PAGES.values() else posixpath.join("docs", folder)

    def rewrite(link: re.Match[str]) -> str:
        if not link["path"]:
            return link[0]
        target = posixpath.normpath(posixpath.join(origin, link["path"]))
        if target in ROOT_PAGES or target.startswith("docs/"):
            name = ROOT_PAGES.get(target, target.removeprefix("docs/"))
            path = posixpath.relpath(name, folder or ".")
            return f"[{link['text']}]({path}{link['anchor'] or ''})"
        if not (Path(config.config_file_path).parent / target).exists():
            get_plugin_logger("links").warning(f"{page.file.src_uri}: {target} does not exist")
        is_named = target.endswith(link["text"].strip("`/"))
        return f"`{target}`" if is_named else f"{link['text']} (`{target}`)"

    if page.file.src_uri == ROOT_PAGES["README.md"]:
        markdown = markdown.replace("# Martlet\n", "# Quick start\n", 1)
    return CODE_OR_LINK.sub(rewrite, markdown)


def on_page_content(content: str, **_: Any) -> str:
    """Makes the copy button of a session copy only its commands, without prompts and output."""
    def mark(block: re.Match[str]) -> str:
        text = html.unescape(re.sub(r"<[^>]*>", "", block["text"]))
        if not COMMAND.match(text):
            return block[0]
        commands = "\n".join(COMMAND.findall(text))
        return f'<pre data-copy="{html.escape(commands)}"{block["rest"]}'

    return CODE.sub(mark, content)
