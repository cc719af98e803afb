"""Writes numbered secrets with hvac, which never retries, until its standard input ends."""
import itertools
import os
import select
import sys
import time

import hvac

client = hvac.Client(url=os.environ["VAULT_ADDR"], verify=os.environ["VAULT_CACERT"])
for number in itertools.count():
    began, result = time.monotonic(), "ok"
    try:
        client.write_data(f"{sys.argv[1]}/{number}", data={"a": 1})
    except Exception as error:
        result = repr(error)
    print(number, round((time.monotonic() - began) * 1000), result, flush=True)
    if select.select([sys.stdin], [], [], 0.05)[0]:
        break
