"""The registry of steps.

A step is a function of a Lake and a random.Random. It acts on the lake and updates the lake's model. It raises
NotApplicable before it acts if the lake has nothing to act on, and Refused if Varve refuses it as documented.
"""

import functools
from dataclasses import dataclass

from history import client_faults
from history.model import Table

STEPS = {}  # name -> function
WEIGHTS = {}  # name -> relative frequency
CHANGES = {}  # name -> function, of the steps that can share a transaction


class NotApplicable(Exception):
    pass


@dataclass(frozen=True)
class Change:
    name: str
    statement: str
    before: Table
    after: Table


def step(weight):
    def register(function):
        STEPS[function.__name__], WEIGHTS[function.__name__] = function, weight
        return function
    return register


def draw_change(lake, rng, name, table, earlier=()):
    """The Change that a step makes of a table, after the earlier ones of its transaction."""
    statement, changed = CHANGES[name](lake, rng, table)
    change = Change(name, statement, table, changed)
    if client_faults.spoils_change(change, earlier):
        raise NotApplicable
    return change


def table_step(weight):
    """Makes a step of a function of a Lake, a Random and a Table that returns a statement and the changed Table."""
    def register(function):
        @step(weight)
        @functools.wraps(function)
        def commit_alone(lake, rng):
            i, table = pick_table(rng, lake.model.now)
            change = draw_change(lake, rng, function.__name__, table)
            lake.commit(change.statement, lake.model.now.with_table(i, change.after))
        CHANGES[function.__name__] = function
        return commit_alone
    return register


def pick(rng, candidates):
    ordered = sorted(candidates)
    if not ordered:
        raise NotApplicable
    return rng.choice(ordered)


def pick_table(rng, state):
    """The id of a table, and the table."""
    table_id = pick(rng, state.tables)
    return table_id, state.tables[table_id]
