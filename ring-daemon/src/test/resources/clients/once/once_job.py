"""The program of client/once.txt in Python."""

import os
import signal
import sys
import threading
import time

import ringdaemon

job, task = sys.argv[1:]
endless = task in ("obeys", "hangs")


def on_sigterm(*_: object) -> None:
    if endless:
        sys.exit(0)


def run() -> None:
    assert signal.getsignal(signal.SIGTERM) is on_sigterm
    print("begun", flush=True)
    while endless or not os.path.exists("finish"):
        time.sleep(0.1)
    if task == "fails":
        raise ValueError("sesame")


def call() -> None:
    ringdaemon.once(job, run, every=3600, timeout=2)


signal.signal(signal.SIGTERM, on_sigterm)
if task == "hangs":
    threading.Thread(target=call, daemon=True).start()
    while True:
        time.sleep(0.1)
call()
