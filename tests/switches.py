"""Tests run the program that users install, unless they need one of the switches in lake/switches/."""

import os

SWITCHES = "VARVE_FAILPOINT", "VARVE_TEST_DISABLE_STEP", "VARVE_TEST_DISABLE_FILE_RULE", "VARVE_TEST_LARGE_CHANGE"


def program_for(varve, environment=os.environ):
    """The path of `varve`, or of varve_with_switches beside it if the environment sets a switch."""
    return f"{varve}_with_switches" if any(environment.get(name) for name in SWITCHES) else varve


def merging_rows(words):
    """A command of a test of merges, which combine the rows of both sides unless the test names --strict."""
    words = [str(word) for word in words]
    merges = words[:1] == ["merge"] or words[:2] in (["branch", "update"], ["branch", "diff"])
    return words + ["--strict=false"] * (merges and not any(word.startswith("--strict") for word in words))
