#!/usr/bin/env python3
"""The page of a server in a real browser: every view of the small lake, now, in the past, and on branches and tags.

Usage: page_test.py VARVE SMALL_CATALOG

SMALL_CATALOG is a folder of CSV files (golden/data/ducklake-small).
Exits with 77, and says why, where there is no Chromium.
"""
import base64
import contextlib
import pathlib
import resource
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

from browser import Browser

MARKUP = "<i>name</i>"  # of a table
BANNER = "(document.querySelector('#faults:not([hidden])')?.innerText ?? '')"

# What a view shows: its address, and texts that follow each other in it.
VIEWS = [
    ("", ["88 snapshots", "12 tables", "sales.customers 6 3 489", "main.v3"]),
    ("#lake/table/sales.customers", ["Rows: 489", "mail varchar yes none@x", "/srv/lake/small/sales/customers/"]),
    ("#lake@20/tables", ["tables", "sales.orders"]),  # its name then
    ("#lake/changes", ["Changes from snapshot", "sales.customers", "6 rows deleted"]),
    ("#lake/snapshots", ['delete from table "sales"."customers"', 'creation of table "main"."last"']),
    ("#lake/branches", ["There are no branches or tags", "93 main"]),
    ("#lake/retention", ["The retention horizon is snapshot 0", "No pins or leases."]),
    ("#lake/maintenance", ["Tables that need work", "sales.customers 2 3 3 8 3", "No job has run"]),
    ("#lake/storage", ["columnar files good", "ducklake_metadata 5 0", "100 %"]),
    ("#lake/sessions", ["No sessions."]),
]


def free_port():
    with socket.socket() as any_port:
        any_port.bind(("127.0.0.1", 0))
        return any_port.getsockname()[1]


class Page:
    def __init__(self, browser, origin):
        self.browser, self.origin = browser, origin

    def open(self, address):
        self.browser.load(f"{self.origin}/{address}")
        return self

    def use(self, script):
        """Does what a person would, once the view is emptied: `text` waits for the next one."""
        self.browser.evaluate(f"{{ const element = (selector) => document.querySelector(selector); {script};"
                              "element('main').replaceChildren(); element('#problem').hidden = true; }")
        return self

    def choose(self, ref):
        return self.use(f"element('#ref').value = '{ref}'; element('#ref').dispatchEvent(new Event('change'))")

    def search(self, words):
        self.browser.evaluate(f"""{{ const field = document.getElementById('search'); field.value = {words!r};
            document.getElementById('found').replaceChildren(); field.dispatchEvent(new Event('input')); }}""")
        self.browser.wait_for("document.querySelector('#found > *, #problem:not([hidden])')")
        return self

    def travel(self, snapshot):
        return self.use(f"element('#at').value = {snapshot}; element('#at').dispatchEvent(new Event('change'))")

    def press(self, row, label):
        """Presses a button in the table row that has this text, and waits for the dialog's preview."""
        self.browser.evaluate(f"""[...document.querySelectorAll('main tr button')].find((button) =>
            button.closest('tr').innerText.includes({row!r}) && button.innerText === {label!r}).click()""")
        self.browser.wait_for("document.querySelector('dialog[open] #dialog-body > :not(.quiet)')")
        return self

    def confirm(self, label):
        self.has("document.getElementById('dialog-go').innerText", label)
        return self.use("element('#dialog-go').click()")

    def close_dialog(self):
        self.browser.evaluate("document.getElementById('dialog-close').click()")
        return self.has("document.getElementById('dialog').open", False)

    def log_in(self, user):
        self.browser.call("Network.enable")
        self.browser.call("Network.setExtraHTTPHeaders",
                          headers={"Authorization": "Basic " + base64.b64encode(f"{user}:secret".encode()).decode()})
        return self

    def text(self):
        """What a person sees once the page has loaded its data."""
        self.browser.wait_for("document.querySelector('main > *, #problem:not([hidden])')")
        return " ".join(self.browser.evaluate("document.body.innerText").split())

    def shows(self, *expected, problem=False):
        shown, at = self.text(), 0
        address = self.browser.evaluate("location.hash")
        if self.browser.evaluate("document.getElementById('problem').hidden") == problem:
            sys.exit(f"{address}: expected {'a' if problem else 'no'} problem: {shown}")
        for text in expected:
            at = shown.find(text, at)
            if at < 0:
                sys.exit(f"{address or 'the first page'} does not show {text!r} where it should: {shown}")
        print(f"{address or 'first page'}: {len(shown)} characters")
        return self

    def has(self, script, expected):
        found = self.browser.evaluate(script)
        if found != expected:
            sys.exit(f"{script}: expected {expected!r}, found {found!r}")
        return self

    def lacks(self, text):
        return self.has(f"document.body.innerText.includes({text!r})", False)


def check_comments(page, run):
    page.open("#lake@34/tables").shows("sales.customers", "customer's table")
    page.open("#lake@34/table/sales.customers").shows("customer's table", "Columns")
    page.lacks("e-mail address")
    page.open("#lake/table/sales.customers").shows("mail varchar yes none@x e-mail address (changed)")
    page.lacks("customer's")
    page.open("#lake@40/tables").shows("Views", "main.v2", "two columns")
    page.use("element('main a[href*=v2]').click()").shows("main.v2", "two columns", "Definition", "SELECT id")
    page.travel(20).shows("no view 'main.v2' at snapshot 20", problem=True)

    page.open("#lake/tables").shows("12 tables").search("CUSTOMERS").shows("1 match", "sales.customers")
    page.lacks("hr.people")
    page.search("address E-Mail").shows("1 match", "sales.customers mail e-mail address (changed)")
    page.search("customers.mail").shows("1 match", "sales.customers mail")
    page.search("v3").shows("1 match", "main.v3").search("%").shows("0 matches").search(" ").shows("12 tables")
    page.search("customer's table").shows("0 matches").travel(34).shows("1 match", "sales.customers customer's table")
    page.open("#lake@20/tables/orders").shows("1 match", "sales.orders")

    run("sql", "-c", "INSERT INTO ducklake_tag VALUES (11, 93, NULL, 'comment', '<i>Größe</i> a/b?'),"
        "(11, 93, NULL, 'owner', 'no comment')")
    page.open("#lake/tables").shows("main.v3", "<i>Größe</i>")
    page.search("GRÖßE a/b?").shows("1 match", "<i>Größe</i>")
    page.has("document.querySelectorAll('main i').length", 0).has("readAddress().name", "GRÖßE a/b?")
    page.search("no comment").shows("0 matches")


def check_axes(page):
    def labels(chart, axis):
        return f"[...document.querySelectorAll('figure')[{chart}].querySelectorAll('.{axis}')].map(t => t.textContent)"

    page.open("#lake/table/sales.events").shows("Rows: 20,200", "time (UTC)", "file size")
    page.has(labels(0, "y"), ["0", "10K", "20K", "30K"]).has(labels(2, "y"), ["0 B", "100 KiB", "200 KiB", "300 KiB"])
    page.has(labels(0, "x") + ".length >= 2", True)
    page.has("valueAxis(1, false).ticks", [[0, "0"], [1, "1"]])
    page.has("timeAxis(Date.parse('2030-01-01T11:30Z'), 2 * 3600e3).ticks", [[.25, "12:00"], [.75, "13:00"]])
    page.has("timeAxis(Date.parse('2030-01-01T12:00Z'), 2 * 86400e3).ticks", [[.25, "2030-01-02"], [.75, "2030-01-03"]])


def check_refs(page, run):
    run("sql", "-c", f"UPDATE ducklake_table SET table_name = '{MARKUP}' WHERE table_name = 'customers';"
        "CALL varve.create_tag('20', snapshot => 20); CALL varve.create_branch('ci/pr-1');"
        "CALL varve.create_branch('done');"
        f"""CALL varve.restore('sales."{MARKUP}"', to_snapshot => 90, metadata_only => true, ref => 'ci/pr-1');"""
        f"""CALL varve.restore('sales."{MARKUP}"', to_snapshot => 90, metadata_only => true, ref => 'done'); CALL varve.merge('done');"""
        "CALL varve.create_branch('rescue'); CALL varve.undrop('gone.t', ref => 'rescue')")
    page.open("#lake/tables").shows("12 tables").choose("rescue").shows("13 tables", "gone.t")
    page.has("location.hash", "#lake/tables?ref=rescue")
    page.use("element('main a[href*=gone]').click()").shows("gone.t", "Columns")
    page.choose("main").shows('no table "gone"."t"', problem=True)
    page.open("#lake@93/tables?ref=rescue").shows("12 tables").has("document.getElementById('ref').value", "rescue")
    page.open("#lake/tables?ref=20").shows("sales.orders").lacks("Undrop")
    page.has("document.getElementById('at').value", "20")
    for view, text in [("changes", "Changes from snapshot"), ("snapshots", "The latest 100"),
                       ("retention", "keeps its"), ("storage", "Commit guard")]:
        for ref in ("ci/pr-1", "20"):
            page.open(f"#lake/{view}?ref={ref}").shows(text)
    page.open("#lake/tables?ref=<b>x").shows("no branch or tag '<b>x'", problem=True).choose("main").shows("12 tables")

    page.open("#lake/branches").shows("2 branches and 1 tag", "94 main", "94 rescue branch 1 0", "94 done merge",
                                      "as snapshots 94 to 94", "93 ci/pr-1 branch 1 1", "20 20 tag 74")
    page.use("element('main a[href*=\"diff/ci\"]').click()").shows("ci/pr-1", "1 conflict", MARKUP)
    page.has("document.querySelectorAll('main i').length", 0)
    page.open("#lake/diff/rescue").shows("varve merge rescue --expect=95", "gone.t")


def check_branch_actions(page, run):
    def press(label):
        page.browser.evaluate(f"[...document.querySelectorAll('main button')].find((b) => b.innerText === {label!r})"
                              ".click()")
        page.browser.wait_for("document.querySelector('dialog[open] #dialog-body > :not(.quiet)')")
        return page

    for name in "fix", "other":
        page.open("#lake/branches").shows("Create branch from main")
        page.use(f"element('main input[placeholder=load-17]').value = '{name}'; element('main p button').click()")
        page.shows(f"{name} branch 0 0")
    run("restore", "sales.customers", "--to=90", "--ref=fix", "--metadata-only")
    page.open("#lake/diff/fix").shows("No conflicts", "sales.customers")
    press("Merge...").shows("would be merged").confirm("Merge branch").shows("fix merge", "was merged").close_dialog()
    page.open("#lake/diff/other").shows("No changes")
    press("Update from main...").confirm("Update branch").shows("now follows snapshot").close_dialog()
    page.open("#lake/diff/other").shows("No changes")
    press("Drop...").shows("cannot be undone").confirm("Drop branch").shows("no branches or tags", "dropped branch")
    page.close_dialog()


def check_undrop(page):
    page.log_in("ana").open("#lake/tables").shows("12 tables", "Dropped objects", "gone.t table")
    page.use("element('#dropped a[href*=\"gone.t\"]').click()").shows("gone.t", "Columns").lacks("Dropped objects")
    page.open("#lake/tables").shows("12 tables").press("gone.t", "Undrop...").shows("would restore table")
    page.close_dialog().open("#lake/tables").shows("12 tables")
    page.press("gone.t", "Undrop...").confirm("Undrop").shows("13 tables", "restored table").close_dialog()
    page.has("document.getElementById('dropped').innerText.includes('gone')", False)
    page.open("#lake/snapshots").shows("committer", 'restored table "gone"."t"', "ana@127.0.0.1")


def check_unpin(page, run):
    for name, snapshot in [("<i>old</i>", 20), ("twin", 20), ("recent", 93)]:
        run("pin", name, f"--at={snapshot}")
    run("gc", "apply", "--keep-last=5")
    page.open("#lake/retention").shows("recent").press("recent", "Remove...")
    page.shows("stays readable", "cannot be undone")
    page.has("document.activeElement.innerText", "Cancel").close_dialog()
    page.open("#lake/retention").shows("<i>old</i>", "recent", "twin")
    page.press("twin", "Remove...").shows("Snapshot 20 stays protected by the pin '<i>old</i>'")
    page.has("document.querySelectorAll('i').length", 0)
    page.confirm("Remove pin").shows("removed 'twin'").close_dialog().lacks("twin")
    page.press("old", "Remove...").shows("becomes unreadable immediately and cannot be pinned again").close_dialog()
    page.open("#lake@20/tables").shows("sales.orders")


def check_rights(page, run):
    run("sql", "-c", "CREATE USER boss SUPERUSER PASSWORD 'secret'; CREATE USER ci PASSWORD 'secret';"
        'GRANT writer ON DATABASE "lake@ci/*" TO ci')
    page.log_in("ci").open("").shows("no lake that you may read")
    page.open("#lake/branches?ref=ci/pr-1").shows("1 branch and 0 tags", "ci/pr-1 branch").lacks("rescue").lacks("done")
    page.open("#lake/diff/rescue?ref=ci/pr-1").shows("permission denied", problem=True)


def check_faults(page, varve, address, pid):
    """An open page shows a fault, and that it has cleared, without being reloaded."""
    page.open("#lake/tables").shows("tables").has(BANNER, "")
    resource.prlimit(pid, resource.RLIMIT_FSIZE, (0, resource.RLIM_INFINITY))
    write = subprocess.run([varve, "sql", "-c", "CREATE TABLE t (n int)", f"--server={address}"], capture_output=True)
    assert write.returncode != 0, write
    page.browser.wait_for(f"/write_failed: .+ Remedy: /.test({BANNER})")
    resource.prlimit(pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
    page.browser.wait_for(f"{BANNER} === ''")


def check_first_lake(browser, varve, source, lakes):
    """Ana may connect to every lake, but read only a table of the last."""
    def run(*words, **options):
        subprocess.run([varve, *words], check=True, stdout=subprocess.DEVNULL, text=True, **options)

    lakes.mkdir()
    run("import", "--keep-anomalies", f"--from=csv:{source}", f"--catalog={lakes}/a")
    shutil.copytree(lakes / "a", lakes / "b")
    run("import", "--keep-anomalies", f"--from=csv:{source}-1.1", f"--catalog={lakes}/c")
    run("user", "add", "boss", "--role=admin", f"--lakes={lakes}", input="secret\n")
    with serving(varve, f"--lakes={lakes}") as (origin, address, _):
        for lake, text in [("a", "CREATE USER ana PASSWORD 'secret'; GRANT CONNECT ON DATABASE a TO ana"),
                           ("b", "GRANT INSERT ON sales.customers TO ana"), ("c", "GRANT SELECT ON hr.people TO ana")]:
            run("sql", "-c", text, f"--server={address}/{lake}", env={"PGUSER": "boss", "PGPASSWORD": "secret"})
        page = Page(browser, origin).log_in("ana")
        page.open("").shows("1 table", "hr.people").has("document.getElementById('lake').value", "c")
        page.lacks("Dropped objects")
        page.search("people").shows("1 match", "hr.people")
        for hidden in ("#c/tables/e-mail", "#c@31/tables/customer", "#c/tables/größe", "#b/tables/customers"):
            page.log_in("ana").open(hidden).shows("0 matches")
            page.log_in("boss").open(hidden).shows("match").lacks("0 matches")
        page.open("#c/tables/größe").shows("1 match", "main.v3 name Größe 'q'")
        page.use("element('main a[href*=v3]').click()").shows("Column comments", "name Größe 'q'")
        page.open("#/lakes").shows("3 lakes", "last snapshot", "a open 0 93", "b open 0 93", "c open")


@contextlib.contextmanager
def serving(varve, flag):
    """Yields the origin of the page, the address for SQL and the process id."""
    port = free_port()
    server = subprocess.Popen([varve, "serve", flag, "--listen=127.0.0.1:0", f"--http=127.0.0.1:{port}"],
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    try:
        yield f"http://127.0.0.1:{port}", server.stdout.readline().split()[-1], server.pid  # ready
    finally:
        server.send_signal(signal.SIGTERM)
        server.wait()


def main():
    varve, source = sys.argv[1:]
    browser = shutil.which("chromium") or shutil.which("google-chrome")
    if browser is None:
        print("skipped: Chromium is not installed (Debian: chromium)")
        sys.exit(77)
    with tempfile.TemporaryDirectory(prefix="varve-page-", ignore_cleanup_errors=True) as folder:
        catalog = pathlib.Path(folder) / "lake"

        def run(*words):
            subprocess.run([varve, *words, f"--catalog={catalog}"], check=True, stdout=subprocess.DEVNULL)

        run("import", "--keep-anomalies", f"--from=csv:{source}")
        with contextlib.closing(Browser(browser, f"{folder}/profile")) as tab:
            with serving(varve, f"--catalog={catalog}") as (origin, _, _):
                page = Page(tab, origin)
                for address, expected in VIEWS:
                    page.open(address).shows(*expected)
                check_axes(page)
                check_comments(page, run)
                check_refs(page, run)
                check_rights(page, run)
            shutil.rmtree(catalog)
            run("import", "--keep-anomalies", f"--from=csv:{source}")
            with serving(varve, f"--catalog={catalog}") as (origin, address, pid):
                check_undrop(Page(tab, origin))
                check_branch_actions(Page(tab, origin), run)
                check_unpin(Page(tab, origin), run)
                check_faults(Page(tab, origin), varve, address, pid)
            tab.wait_for(f"{BANNER}.includes('server: no answer')")
            check_first_lake(tab, varve, source, pathlib.Path(folder) / "lakes")


main()
