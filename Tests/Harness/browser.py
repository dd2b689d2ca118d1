"""Headless Chromium for the dashboard's tests and benchmark."""

import contextlib
import importlib
import os
import pathlib
import shutil
import sys

from cluster import MARTLET, ROOT, run


def playwright():
    """Playwright's API, from the environment that tools/clients installs."""
    python = os.environ.get("MARTLET_TEST_PYTHON", ROOT / ".build/clients/bin/python")
    sys.path += map(str, pathlib.Path(python).parents[1].glob("lib/python3*/site-packages"))
    return importlib.import_module("playwright.sync_api")


@contextlib.contextmanager
def chromium():
    with playwright().sync_playwright() as driver:
        browser = driver.chromium.launch(
            executable_path=shutil.which("chromium"), args=["--disable-gpu", "--no-proxy-server"])
        with contextlib.closing(browser):
            yield browser


def keep_addresses_stable():
    """Chromium aborts all requests when a pod's link gains or loses its IPv6 address."""
    setting = pathlib.Path("/proc/sys/net/ipv6/conf/default/disable_ipv6")
    if os.environ.get("MARTLET_ISOLATED") and os.geteuid() == 0 and setting.exists():
        setting.write_text("1")


def new_page(browser, **options):
    page = browser.new_page(ignore_https_errors=True, locale="en-US",
                            viewport={"width": 1440, "height": 900}, **options)
    page.set_default_timeout(45_000)
    return page


def capture(page, name):
    """Saves the page in both themes and at 390 px, if MARTLET_TEST_SCREENSHOTS names a folder."""
    folder = os.environ.get("MARTLET_TEST_SCREENSHOTS")
    if not folder:
        return
    size = page.viewport_size
    for width, height in [(390, 844), (size["width"], size["height"])]:
        page.set_viewport_size({"width": width, "height": height})
        for theme in ("dark", "light"):
            page.evaluate("theme => document.documentElement.dataset.theme = theme", theme)
            page.screenshot(path=f"{folder}/{name}-{width}-{theme}.png")


def sign_in_link(cluster, *flags):
    return run([MARTLET, "dashboard", "--no-browser", "--kubeconfig",
                cluster.directory + "/kubeconfig", *flags]).out.strip()
