"""The other end of reader.ReaderProcess: each line of input calls a method, and gets a line of JSON."""

import json
import os
import sys


def answer_calls(make_reader):
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    answers = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)  # engines print
    reader = make_reader()
    for method, arguments, options in map(json.loads, sys.stdin):
        try:
            answer = {"result": getattr(reader, method)(*arguments, **options)}
        except Exception as error:
            answer = {"error": f"{type(error).__name__}: {error}"}
        print(json.dumps(answer, default=str), file=answers, flush=True)
