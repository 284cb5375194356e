#!/usr/bin/env python3
"""The page of a server in a real browser: every view of the small lake, now and at a snapshot of the past.

Usage: page_test.py VARVE SMALL_CATALOG

SMALL_CATALOG is a folder of CSV files (golden/data/ducklake-small). Exits with 77, and says why, where there is no Chromium.
"""
import html
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

# What a view shows: its address, and texts that follow each other in it.
VIEWS = [
    ("", ["88 snapshots", "12 tables", "sales.customers 6 3 489", "main.v3"]),
    ("#lake/table/sales.customers", ["Rows: 489", "mail varchar yes none@x", "/srv/lake/small/sales/customers/"]),
    ("#lake@20/tables", ["tables", "sales.orders"]),  # its name then
    ("#lake/changes", ["What became different", "sales.customers", "6 rows deleted"]),
    ("#lake/snapshots", ['delete from table "sales"."customers"', 'creation of table "main"."last"']),
    ("#lake/retention", ["Snapshots from 0 on can be read", "Nothing is pinned."]),
    ("#lake/storage", ["columnar files good", "ducklake_metadata 5 0", "100 %"]),
    ("#lake/sessions", ["Nobody is connected."]),
]


def free_port():
    with socket.socket() as any_port:
        any_port.bind(("127.0.0.1", 0))
        return any_port.getsockname()[1]


def text_of(browser, profile, address):
    """What a person sees once the page has loaded its data."""
    page = subprocess.run([browser, "--headless", "--no-sandbox", "--disable-gpu", f"--user-data-dir={profile}",
                           "--disable-background-networking", "--disable-component-update", "--no-first-run",
                           "--virtual-time-budget=5000", "--dump-dom", address], capture_output=True, text=True,
                          timeout=120).stdout
    body = re.sub(r"<(dialog|noscript)\b.*?</\1>", "", page.split("<body", 1)[-1], flags=re.S)
    problem = re.search(r'<p id="problem"([^>]*)>(.*?)</p>', body, re.S)
    if problem is None or "hidden" not in problem[1]:
        sys.exit(f"{address}: {problem[2] if problem else 'no page'}")
    return " ".join(html.unescape(re.sub(r"<[^>]*>", " ", body)).split())


def main():
    varve, source = sys.argv[1:]
    browser = shutil.which("chromium") or shutil.which("google-chrome")
    if browser is None:
        print("skipped: Chromium is not installed (Debian: chromium)")
        sys.exit(77)
    with tempfile.TemporaryDirectory(prefix="varve-page-", ignore_cleanup_errors=True) as folder:
        catalog, port = pathlib.Path(folder) / "lake", free_port()
        subprocess.run([varve, "import", f"--from=csv:{source}", f"--catalog={catalog}"], check=True, capture_output=True)
        server = subprocess.Popen([varve, "serve", f"--catalog={catalog}", "--listen=127.0.0.1:0",
                                   f"--http=127.0.0.1:{port}"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        try:
            server.stdout.readline()  # ready
            for address, expected in VIEWS:
                shown = text_of(browser, f"{folder}/profile", f"http://127.0.0.1:{port}/{address}")
                at = 0
                for text in expected:
                    at = shown.find(text, at)
                    if at < 0:
                        sys.exit(f"{address or 'the first page'} does not show {text!r} where it should: {shown}")
                print(f"{address or 'first page'}: {len(shown)} characters")
        finally:
            server.send_signal(signal.SIGTERM)
            server.wait()


main()
