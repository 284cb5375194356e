"""Histories of four clients at once, whose commits meet cut connections and a server that is killed.

Each transaction changes the table `items` and adds its number to `journal`. The changes commute, so the journal says
what `items` must hold, whatever the order and whichever of the commits without an answer were made. A seed fixes each
client's steps and faults, but not how the clients interleave.
"""

import contextlib
import random
import re
import signal
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from harness import CommandError, Server, varve
from history import clients
from history.faults import KINDS, Fault, Relay
from history.lake import Mismatch
from history.runner import HistoryFailed, create_lake

CLIENTS, STEPS_PER_CLIENT, FAULTS = 4, 5, 6
FIRST_ITEMS = 120
INLINED, IN_A_FILE = 2, 15  # rows; DuckLake inlines up to 10

MAINTENANCE = {
    "flush": "CALL ducklake_flush_inlined_data('lake')",
    "merge": "CALL ducklake_merge_adjacent_files('lake')",
    "rewrite": "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.01)",
    "expire": "CALL ducklake_expire_snapshots('lake', older_than => now()); "
              "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)",
    "add_column": "ALTER TABLE items ADD COLUMN c{number} INT",
}
WEIGHTS = {"insert": 5, "update": 8, "delete": 3, "flush": 3, "merge": 1, "rewrite": 1, "expire": 2, "add_column": 1}
REFUSAL = "nothing was committed|Transaction conflict"


@dataclass
class Step:
    number: int
    name: str
    ids: range
    journal_rows: int
    pause: float  # before it; without pauses, most transactions conflict
    fault: Fault | None = None

    def statements(self):
        if self.name in MAINTENANCE:
            return [MAINTENANCE[self.name].format(number=self.number)]
        chosen = f"id >= {self.ids.start} AND id < {self.ids.stop}"
        change = {"insert": f"INSERT INTO items (id, v) SELECT range, 0 FROM range({self.ids.start}, {self.ids.stop})",
                  "update": f"UPDATE items SET v = v + {1 << self.number} WHERE {chosen}",
                  "delete": f"DELETE FROM items WHERE {chosen}"}[self.name]
        return ["BEGIN", change, f"INSERT INTO journal SELECT {self.number} FROM range({self.journal_rows})", "COMMIT"]

    def apply(self, items):
        for item in self.ids:
            if self.name == "insert":
                items[item] = 0
            elif self.name == "delete":
                items.pop(item, None)
            elif item in items:
                items[item] += 1 << self.number


def make_plan(seed):
    """Client i takes every CLIENTS-th step from i on."""
    rng = random.Random(seed)
    plan = []
    for number, name in enumerate(rng.choices(list(WEIGHTS), list(WEIGHTS.values()), k=CLIENTS * STEPS_PER_CLIENT)):
        rows = rng.choice([INLINED, IN_A_FILE])
        first = 1000 + 100 * number if name == "insert" else rng.randrange(0, FIRST_ITEMS - IN_A_FILE, 10)
        plan.append(Step(number, name, range(first, first + rows), rng.choice([INLINED, IN_A_FILE]),
                         pause=rng.choice([0, 0.3, 0.6, 0.9])))
    for step in rng.sample(plan, FAULTS):
        kind = "cut follow-up" if step.name == "flush" and rng.random() < 0.5 else rng.choice(KINDS)
        step.fault = Fault(kind, delay=rng.choice([0, 0.2, 0.5]), messages=rng.randrange(8))
    return plan


class History:
    def __init__(self, server, plan, tally):
        self.server, self.plan, self.tally = server, plan, tally
        self.outcomes = {}  # by step: "done", "refused" or "unknown"
        self.transcript = []
        self.lock = threading.Lock()  # of the above, and held while the server is down

    def restart(self):
        with self.lock:
            self.server.stop(signal.SIGKILL)
            self.note_log()
            self.transcript.append("the server is killed")
            self.server.start()

    def note_log(self):
        lines = [line for line in self.server.log().splitlines() if re.search("are gone|guard rule|looking for", line)]
        self.transcript += lines
        self.tally.done["(retraction)"] += sum("retracted, as" in line for line in lines)

    def attach(self, client, relay):
        variables = clients.variables()
        duck = self.server.new_shell(variables[client % len(variables)])
        duck.sql(f"ATTACH 'ducklake:postgres:host=127.0.0.1 port={relay.port} dbname=lake sslmode=disable "
                 "gssencmode=disable' AS lake; USE lake; SET ducklake_retry_wait_ms = 10")
        return duck

    def work(self, client, duck, relay):
        """Returns the client's shell."""
        for step in self.plan[client::CLIENTS]:
            time.sleep(step.pause)
            with self.lock:  # a fault that met no commit stays for the next step
                fault = relay.fault = step.fault or relay.fault
                process = self.server.process
            outcome, error = attempt(duck, step)
            relay.steps += 1
            with self.lock:
                self.outcomes[step.number] = outcome
                (self.tally.done if outcome == "done" else self.tally.refused)[step.name] += 1
                met = f" [{fault}]" if fault and not relay.fault else ""
                if met:
                    self.tally.done[f"({fault.kind})"] += 1
                self.transcript.append(f"client {client}: {'; '.join(step.statements())}{met} -> {outcome} {error}")
                # DuckDB 1.5 can fail an assertion when a query of a flush gets no answer, and is unusable then.
                if "INTERNAL Error" in error and (met or process is not self.server.process):
                    self.tally.done["(client restart)"] += 1
                    duck = self.attach(client, relay)
        relay.fault = None
        return duck

    def await_retractions(self):
        """Returns when no commit is abandoned, or the server leaves one as it is."""
        varve("sql", "-c", "SELECT 1", f"--server=127.0.0.1:{self.server.port}/lake")  # only open lakes are watched
        deadline = time.monotonic() + 60
        while "varve retract" not in self.server.log():
            if time.monotonic() > deadline:
                raise Mismatch("the server neither retracts an abandoned commit nor reports it")
            with contextlib.suppress(CommandError):
                self.server.varve("abandoned")
                return
            time.sleep(0.3)

    def check(self, duck):
        journal = Counter(number for number, in duck.sql("FROM journal"))
        items = dict.fromkeys(range(FIRST_ITEMS), 0)
        for step in self.plan:
            rows = 0 if step.name in MAINTENANCE else step.journal_rows
            outcome = self.outcomes[step.number]
            if journal[step.number] not in {"done": [rows], "refused": [0], "unknown": [0, rows]}[outcome]:
                raise Mismatch(f"step {step.number} is {outcome}, with {journal[step.number]} of {rows} journal rows")
            if journal[step.number]:
                step.apply(items)
        expected, found = Counter(items.items()), Counter(duck.sql("SELECT id, v FROM items"))
        if expected != found:
            raise Mismatch(f"items lacks {sorted(expected - found)} and has {sorted(found - expected)} too many")
        return journal

    def run(self):
        with contextlib.ExitStack() as stack, ThreadPoolExecutor(CLIENTS) as pool:
            relays = [stack.enter_context(contextlib.closing(Relay(self.server.port, self.restart)))
                      for _ in range(CLIENTS)]
            ducks = list(pool.map(self.attach, range(CLIENTS), relays))
            ducks[0].sql(f"BEGIN; CREATE TABLE items AS SELECT range AS id, 0::BIGINT AS v FROM range({FIRST_ITEMS}); "
                         "CREATE TABLE journal (step INT); COMMIT")
            first, second, *_ = pool.map(self.work, range(CLIENTS), ducks, relays)
            self.await_retractions()
            journal = self.check(second)
            first.sql("CHECKPOINT")
            if self.check(second) != journal:
                raise Mismatch("CHECKPOINT changed the journal")
            self.server.varve("verify", "--files", "--format=csv")


def attempt(duck, step):
    """The outcome as the client knows it, and its error."""
    for statement in step.statements():
        try:
            duck.sql(statement)
        except CommandError as error:
            with contextlib.suppress(CommandError):
                duck.sql("ROLLBACK")
            is_unknown = statement == "COMMIT" and not re.search(REFUSAL, error.message)
            return "unknown" if is_unknown else "refused", " ".join(error.message.split())[:400]
    return "done", ""


def run(plan, tally, flags=()):
    """Runs a plan on a new server. Raises HistoryFailed."""
    with Server(*flags) as server:
        create_lake(server)
        history = History(server, plan, tally)
        try:
            history.run()
        except (CommandError, Mismatch, RuntimeError) as error:
            history.note_log()
            raise HistoryFailed(error, history.transcript) from None
        history.note_log()
