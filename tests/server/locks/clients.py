"""Clients whose statements may wait for locks. A wait is seen with pg_blocking_pids, never guessed from time."""

import select
import time

import psycopg2
import psycopg2.extensions

WAITS = "waits"
PATIENCE_SECONDS = 120


class Client:
    def __init__(self, conninfo, **login):
        self.connection = psycopg2.connect(conninfo, async_=True, **login)
        self.cursor = None
        while self.connection.poll() != psycopg2.extensions.POLL_OK:
            self.pause()
        self.pid = self.connection.get_backend_pid()

    def pause(self):
        select.select([self.connection], [], [], 0.002)

    def send(self, text):
        self.cursor = self.connection.cursor()
        self.cursor.execute(text)

    def poll(self):
        """The rows, or the tag if there are none, or the SQLSTATE and message; None while the statement runs."""
        try:
            if self.connection.poll() != psycopg2.extensions.POLL_OK:
                return None
        except psycopg2.Error as error:
            self.cursor = None
            return f"{error.pgcode} {error.diag.message_primary}" if error.pgcode else "closed"
        cursor, self.cursor = self.cursor, None
        return cursor.fetchall() if cursor.description else cursor.statusmessage

    def answer(self):
        deadline = time.monotonic() + PATIENCE_SECONDS
        while (outcome := self.poll()) is None:
            if time.monotonic() > deadline:
                raise TimeoutError("the statement does not end")
            self.pause()
        return outcome

    def __call__(self, text):
        self.send(text)
        return self.answer()


class Group:
    """Clients of one database, named by letters, and one more that watches them."""

    def __init__(self, conninfo, names="abc", **login):
        self.watcher = Client(conninfo, **login)
        self.clients = {name: Client(conninfo, **login) for name in names}

    def close(self):
        for client in self.watcher, *self.clients.values():
            client.connection.close()

    def busy(self):
        return [name for name, client in self.clients.items() if client.cursor is not None]

    def blockers(self):
        """Of each client whose statement has not ended."""
        names = {client.pid: name for name, client in self.clients.items()}
        return {name: {names.get(pid) for pid in
                       self.watcher(f"SELECT pg_blocking_pids({self.clients[name].pid})")[0][0]}
                for name in self.busy()}

    def settle(self):
        """The outcomes of the statements that were under way, once each has ended or waits without a deadlock."""
        outcomes = {}
        before = None
        deadline = time.monotonic() + PATIENCE_SECONDS
        while time.monotonic() < deadline:
            for name in self.busy():
                outcome = self.clients[name].poll()
                outcomes[name] = WAITS if outcome is None else outcome
            now = self.blockers()
            is_cycle = any(name in now.get(other, ()) for name in now for other in now[name])
            if all(now.values()) and not is_cycle and (now == before or not now):
                return outcomes
            before = now
        raise TimeoutError(f"the statements do not settle: {before}")

    def step(self, name, text):
        self.clients[name].send(text)
        return self.settle()

    def cancel(self, name):
        self.clients[name].connection.cancel()
        return {name: self.clients[name].answer()} | self.settle()
