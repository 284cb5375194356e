"""The registry of steps.

A step is a function of a Lake and a random.Random. It acts on the lake and updates the lake's model. It raises
NotApplicable before it acts if the lake has nothing to act on, and Refused if Varve refuses it as documented.
"""

STEPS = {}  # name -> function
WEIGHTS = {}  # name -> relative frequency


class NotApplicable(Exception):
    pass


def step(weight):
    def register(function):
        STEPS[function.__name__], WEIGHTS[function.__name__] = function, weight
        return function
    return register


def pick(rng, candidates):
    ordered = sorted(candidates)
    if not ordered:
        raise NotApplicable
    return rng.choice(ordered)


def pick_table(rng, state, condition=lambda table: True):
    """The id of a table, and the table."""
    table_id = pick(rng, (i for i, table in state.tables.items() if condition(table)))
    return table_id, state.tables[table_id]
