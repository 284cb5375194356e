"""Tests run the program that users install, unless they need one of the switches in lake/switches/."""

import os

SWITCHES = "VARVE_FAILPOINT", "VARVE_TEST_DISABLE_STEP", "VARVE_TEST_DISABLE_FILE_RULE", "VARVE_TEST_LARGE_CHANGE"


def program_for(varve, environment=os.environ):
    """The path of `varve`, or of varve_with_switches beside it if the environment sets a switch."""
    return f"{varve}_with_switches" if any(environment.get(name) for name in SWITCHES) else varve
