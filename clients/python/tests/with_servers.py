"""Leaders in real servers. Needs requirements.txt, and the daemon at RING_DAEMON_URL, without accounts. PythonWebIT runs it.

To run only the rows whose name has a text: ONLY=gevent python3 -m unittest tests.with_servers
"""

import concurrent.futures
import contextlib
import http.client
import itertools
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import traceback
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from .test_ringdaemon import PROJECT, until

MAX_REST = 15 + 2 + 15  # seconds: the lease, the stop time and a margin
GUIDE = (PROJECT.parents[1] / "docs/python-leader.md").read_text(encoding="utf-8")
RECIPES = dict(re.findall(r"(?s)```python\n# (\w+\.py)\n(.*?)```", GUIDE))

IMPORTS = "import ringdaemon\nfrom billing import *\n"
PATCH = "from gevent import monkey; monkey.patch_all()\n"
TASK = 'leader = ringdaemon.Leader("billing", bill)\n'
ASYNC_TASK = 'leader = ringdaemon.Leader("billing", bill_async)\n'
NO_TASK = 'leader = ringdaemon.Leader("billing")\nin_worker = lambda: keep_asking(leader)\n'
SHARED = 'me = ringdaemon.register("billing", port=$PORT, shared=True)\nme.ready()\nme.lead(bill)\nin_worker = lambda: (me.ready(), me.leave_on_signal(0))\n'
NOTHING_IN_WORKER = "in_worker = lambda: None\n"
CELERY = 'from celery import Celery, signals\napp = Celery("app")\nsignals.worker_process_init.connect(lambda **_: in_worker(), weak=False)\n'
IN_APP_CONFIG = f"from django.apps import AppConfig\nclass Shop(AppConfig):\n    name = 'app'\n    def ready(self):\n        {TASK}"
# A leader that forks while a greenlet of its task is in the middle of a step.
FORKS_IN_A_STEP = """
import gevent, os, time
leader = ringdaemon.Leader("billing", lambda term: gevent.spawn(bill, term).join())
while not leader.held():
    time.sleep(0.1)
time.sleep(0.1)
children = [os.fork() or time.sleep(600) for _ in range(2)]
time.sleep(600)
"""
FILES = {
    **RECIPES,
    "rival.py": IMPORTS + 'ringdaemon.lead("billing", bill)\n',
    "hooks.py": "def post_worker_init(worker):\n    import app\n    app.in_worker()\n    worker.log.info('is ready')\n",
    "patching_hooks.py": PATCH + "from hooks import *\n",
    "settings.py": 'SECRET_KEY = "x"\nDEBUG = True\nROOT_URLCONF = "urls"\nWSGI_APPLICATION = "wsgi.application"\n',
    "config_settings.py": 'from settings import *\nINSTALLED_APPS = ["app.Shop"]\nWSGI_APPLICATION = None\n',
    "urls.py": "urlpatterns = []\n",
    "manage.py": "from django.core.management import execute_from_command_line\nexecute_from_command_line()\n",
}
WORKERS = {"sync": "app:wsgi", "gevent": "app:wsgi", "uvicorn_worker.UvicornWorker": "app:asgi"}
GUNICORN = "-m gunicorn --no-control-socket -w 2 -b 127.0.0.1:$PORT "
RECYCLED = "--preload --max-requests 3"
PATCHED_RECYCLED = RECYCLED + " -c patching_hooks.py"  # a master that only the application patches replaces no worker
CELERY_WORKER = "-m celery -b memory:// -A %s worker --pool prefork -c 2"
RUNSERVER = "manage.py runserver 127.0.0.1:$PORT --settings "


class Row(NamedTuple):
    name: str
    command: str  # the arguments of python
    app: str = ""  # the text of app.py
    refusal: str = ""  # if the start must fail, what it says


def gunicorn(name: str, worker: str, options: str, app: str) -> Row:
    return Row(f"gunicorn {worker} {options}: {name}", f"{GUNICORN}-c hooks.py -k {worker} {options} {WORKERS[worker]}", NOTHING_IN_WORKER + app)


ROWS = [
    *(
        gunicorn("a task", worker, f"{preload} {recycle}", IMPORTS + (ASYNC_TASK if "uvicorn" in worker else TASK))
        for worker, preload, recycle in itertools.product(WORKERS, ("", "--preload"), ("", "--max-requests 3"))
    ),
    gunicorn("patched first", "gevent", "--preload", PATCH + IMPORTS + TASK),
    gunicorn("patched first", "gevent", PATCHED_RECYCLED, IMPORTS + TASK),
    gunicorn("patched after the import", "gevent", "--preload", IMPORTS + PATCH + TASK),
    gunicorn("patched last", "gevent", "--preload", IMPORTS + TASK + PATCH)._replace(refusal="Patch first"),
    gunicorn("patched, not shared", "gevent", "--preload", PATCH + IMPORTS + SHARED.replace("True", "False"))._replace(refusal="with shared=True"),
    gunicorn("no task", "sync", RECYCLED, IMPORTS + NO_TASK),
    gunicorn("patched, no task", "gevent", PATCHED_RECYCLED, IMPORTS + NO_TASK),
    gunicorn("shared", "gevent", RECYCLED, IMPORTS + SHARED),
    gunicorn("patched, shared", "gevent", "--preload", PATCH + IMPORTS + SHARED + 'me.is_mine("key")\n'),
    Row("uvicorn", "-m uvicorn --workers 2 --port $PORT app:asgi", IMPORTS + TASK),
    Row("gevent forks in a step", "app.py", PATCH + IMPORTS + FORKS_IN_A_STEP),
    Row("Celery: the recipe", CELERY_WORKER % "tasks"),
    Row("Celery: at import", CELERY_WORKER % "app", IMPORTS + CELERY + NOTHING_IN_WORKER + TASK),
    Row("Celery: no task", CELERY_WORKER % "app", IMPORTS + CELERY + NO_TASK),
    Row("Celery: in the pool", CELERY_WORKER % "app", IMPORTS + CELERY + f"def in_worker():\n    {TASK}"),
    Row("Django: the recipe under gunicorn", GUNICORN + "wsgi"),
    Row("Django: the recipe", RUNSERVER + "settings"),
    Row("Django: the recipe without a reloader", RUNSERVER + "settings --noreload"),
    Row("Django: in AppConfig.ready()", RUNSERVER + "config_settings", IMPORTS + IN_APP_CONFIG),
    Row("APScheduler: the recipe", "scheduler.py"),
]


class Entry(NamedTuple):
    event: str
    process: int
    epoch: int
    time: float
    version: str


def faults(journal: list[Entry]) -> Iterator[str]:
    """The rules of the referee."""
    steps = [one for one in journal if one.event in ("begin", "end")]
    yield from (f"two tasks have met: {one}" for one in journal if one.event == "met")
    for begin, end in itertools.zip_longest(steps[::2], steps[1::2]):
        if not end or (begin.event, end.event) != ("begin", "end") or begin[1:3] != end[1:3]:
            yield f"a step was cut in half, or has met another: {begin}, {end}"
            break
    for before, after in itertools.pairwise(steps):
        if after.epoch < before.epoch or (after.epoch == before.epoch and after.process != before.process):
            yield f"an epoch has gone back, or has two processes: {before}, {after}"
        if after.time - before.time > MAX_REST:
            yield f"the work has rested: {before}, {after}"


class Run:
    """One row, in a folder and an election of its own."""

    def __init__(self, row: Row, cleanup: contextlib.ExitStack):
        self.row = row
        self.cleanup = cleanup
        self.folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        reserved = cleanup.enter_context(socket.socket())  # no other socket gets its port, but a server can bind it
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        self.port = reserved.getsockname()[1]
        election = f'"billing-{os.urandom(4).hex()}"'
        for name, text in {**FILES, "app.py": row.app, "journal": ""}.items():
            (self.folder / name).write_text(text.replace('"billing"', election).replace("$PORT", str(self.port)))
        shutil.copy(PROJECT / "tests/billing.py", self.folder)

    def start(self, arguments: str) -> subprocess.Popen[bytes]:
        command = [sys.executable, *arguments.replace("$PORT", str(self.port)).split()]
        environment = {**os.environ, "PYTHONPATH": str(PROJECT), "PYTHONDONTWRITEBYTECODE": "1"}
        with open(self.folder / "log", "ab") as log:
            process = subprocess.Popen(command, cwd=self.folder, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

        def kill() -> None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

        self.cleanup.callback(kill)
        return process

    def journal(self) -> list[Entry]:
        lines = [line.split() for line in (self.folder / "journal").read_text().split("\n")[:-1]]
        return [Entry(event, int(process), int(epoch), float(at), version) for event, process, epoch, at, version in lines]

    def await_steps(self, fits: Callable[[Entry], bool] = lambda _: True) -> Entry:
        """Waits for two more steps."""
        known = len(self.journal())

        def steps() -> list[Entry]:
            time.sleep(0.1)
            return [one for one in self.journal()[known:] if one.event == "end" and fits(one)]

        until(lambda: len(steps()) >= 2)
        return steps()[-1]

    def recycle(self, master: int) -> None:
        """Sends requests until workers have been replaced, and with them the leader unless that is the master."""
        first, answered = self.await_steps().process, set()

        def is_replaced() -> bool:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=5)
            with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):  # a worker that ends may drop it
                connection.request("GET", "/")
                answered.add(connection.getresponse().read())
            time.sleep(0.1)
            return len(answered) > 3 and (first == master or self.journal()[-1].process != first or not Path(f"/proc/{first}").exists())

        until(is_replaced)

    def edit(self) -> None:
        """Repeats the edit, because the reloader takes a file as it first finds it."""
        file = self.folder / "billing.py"
        file.write_text(file.read_text().replace('"first"', '"edited"'))

        def is_loaded() -> bool:
            if "reloading" in self.log():
                return True
            file.touch()
            time.sleep(0.5)
            return False

        until(is_loaded)
        self.await_steps(lambda step: step.version == "edited")

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def play(self) -> None:
        server = self.start(self.row.command)
        if self.row.refusal:
            until(lambda: server.poll() is not None)
            assert server.returncode and self.row.refusal in self.log()
            return
        reloads = "runserver" in self.row.command and "--noreload" not in self.row.command
        if "--max-requests" in self.row.command:
            self.recycle(server.pid)
        if reloads:
            self.await_steps()
            self.edit()
        leader = self.await_steps().process
        if "hooks.py" in self.row.command:  # a worker that is still starting would miss the signal
            until(lambda: self.log().count("is ready") >= 2 + len(re.findall("Autorestarting|request limit", self.log())))
        if reloads:  # the reloader would kill its child, and ends when that does
            os.kill(leader, signal.SIGTERM)
        else:
            server.terminate()
        until(lambda: server.poll() is not None)
        if "os.fork" in self.row.app:  # its children live on, and one takes over
            self.await_steps(lambda step: step.process != leader)
            os.killpg(server.pid, signal.SIGTERM)
        rival = self.start("rival.py")
        self.await_steps(lambda step: step.process == rival.pid)
        rival.terminate()
        until(lambda: rival.poll() is not None)


def judge(row: Row) -> str:
    """Returns what has gone wrong."""
    with contextlib.ExitStack() as cleanup:
        run, found = Run(row, cleanup), []
        try:
            run.play()
        except AssertionError:
            found.append(traceback.format_exc())
        found += faults(run.journal())
        if "Traceback" in run.log() and not row.refusal:
            found.append("the log has a traceback")
        return "\n".join([*found, run.log()]) if found else ""


class Servers(unittest.TestCase):
    def test_exactly_one_process_leads_and_does_the_work(self) -> None:
        rows = [row for row in ROWS if os.environ.get("ONLY", "") in row.name]
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            for row, wrong in zip(rows, threads.map(judge, rows)):
                with self.subTest(row.name):
                    self.assertFalse(bool(wrong), wrong)


class Types(unittest.TestCase):
    def test_a_program_passes_mypy_without_casts(self) -> None:
        command = [sys.executable, "-m", "mypy", "--strict", "--warn-unreachable", "--cache-dir", os.devnull, "--follow-imports=silent"]
        done = subprocess.run([*command, "tests/typed_program.py"], cwd=PROJECT, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
