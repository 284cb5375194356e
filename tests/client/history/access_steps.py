"""Steps that grant and revoke single tables, and in which their reader, the guest, asks questions."""

from harness import CommandError
from history import checks
from history.lake import Mismatch
from history.steps import NotApplicable, pick, pick_table, step


def check_guest(lake, rng):
    """On main and a ref, now and at one past snapshot, the guest reads the granted tables and no others."""
    granted = lake.model.granted
    for each in [lake, *rng.sample(list(lake.refs.values()), min(1, len(lake.refs)))]:
        try:
            with each.visit("guest") as shell:
                for snapshot in {each.model.head, rng.choice(each.model.retained())}:
                    check_tables(each, rng, shell, snapshot, granted)
        except CommandError as error:
            if granted or "permission denied" not in error.message:  # Without any grant, ATTACH is refused.
                raise


def check_tables(lake, rng, shell, snapshot, granted):
    for i, table in lake.model.states[snapshot].tables.items():
        if i in granted:
            checks.check_answers(lake, rng, snapshot, i, shell)
        else:
            check_hidden(lake, shell, f"SELECT count(*) FROM {table.path} AT (VERSION => {snapshot})")


def check_hidden(lake, shell, query):
    try:
        shell.sql(query)
    except CommandError as error:
        if "does not exist" in error.message:
            return
        raise
    raise Mismatch(f"access without a grant on {lake.name}: {query}")


@step(1.5)
def grant(lake, rng):
    i, table = pick_table(rng, lake.model.now)
    if all(each.model.granted is None for each in lake.world.lakes):
        lake.varve("sql", "-c", "CREATE USER guest PASSWORD 'pw'")
    lake.varve("sql", "-c", f"GRANT SELECT ON {table.path} TO guest")
    lake.model.granted = {i, *(lake.model.granted or ())}
    check_guest(lake, rng)


@step(1.5)
def revoke(lake, rng):
    """Ends access to each table that the name has shown, also to dropped and replaced ones."""
    model = lake.model
    named = {(table.path, i) for state in model.states for i, table in state.tables.items()}
    retained = {(table.path, i) for s in model.retained() for i, table in model.states[s].tables.items()}
    path = pick(rng, {path for path, i in retained if i in (model.granted or ())})
    shown = {i for name, i in named if name == path} & model.granted
    if any((path, i) not in retained for i in shown):
        raise NotApplicable  # The catalog may or may not remember the name.
    lake.varve("sql", "-c", f"REVOKE SELECT ON {path} FROM guest")
    model.granted -= shown
    check_guest(lake, rng)


@step(1.5)
def read_as_guest(lake, rng):
    if lake.model.granted is None:
        raise NotApplicable
    check_guest(lake, rng)
