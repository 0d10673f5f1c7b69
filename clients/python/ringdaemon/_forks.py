"""Forks: tells a child from its parent, and starts threads that no child inherits.

With gevent, threads are greenlets, and those survive a fork. So the library's greenlets, and all that these start, are never resumed
in a child. They aren't killed, because their `finally` blocks would act for the parent, for example on its database connection.
"""

import functools
import importlib
import inspect
import os
import sys
import threading
import traceback
import weakref
from collections.abc import Callable
from typing import Any, Protocol

_fork_mark = object()  # replaced before and after each fork, because other threads run in between
_is_forking = False  # true while a child runs its hooks
_child_hooks: weakref.WeakKeyDictionary[object, str] = weakref.WeakKeyDictionary()  # names of methods, in the order of registration
_parent_hooks: weakref.WeakKeyDictionary[object, str] = weakref.WeakKeyDictionary()
_own_greenlets: weakref.WeakSet[Any] = weakref.WeakSet()  # those of the library that may run in this process


class _Process:
    """The process in which this object was made."""

    def __init__(self) -> None:
        self.id = os.getpid()
        self._fork_mark = _fork_mark

    def is_current(self) -> bool:
        return os.getpid() == self.id

    def has_forked(self) -> bool:
        """Whether there has been a fork since this object was made."""
        return self._fork_mark is not _fork_mark


class _Thread(Protocol):
    def join(self, timeout: float) -> None:
        """Waits until it has ended."""


class _OwnThread(threading.Thread):
    """A thread of the library."""


def _is_own_thread(thread: threading.Thread) -> bool:
    return isinstance(thread, _OwnThread)


def _after_forks(method: Any, *, in_parent: bool = False) -> None:
    """Calls a method in the child, or else in the parent, after each fork, as long as its object lives. The method must not block."""
    hooks = _parent_hooks if in_parent else _child_hooks
    hooks[method.__self__] = method.__name__


def _spawn(name: str, function: Callable[[], object]) -> _Thread | None:
    """Starts a thread that doesn't keep the process alive. Returns it if it can be joined."""
    if _awaits_patch():
        _start_after_patch(name, function)
        return None
    if not _uses_gevent():
        thread = _OwnThread(target=function, name=name, daemon=True)
        thread.start()
        return thread
    gevent = sys.modules["gevent"]
    if not gevent.get_hub().loop.default:  # the caller is a real thread from before the patch, and its greenlets would end with it
        sys.modules["gevent.monkey"].get_original("_thread", "start_new_thread")(function, ())
        return None
    gevent.Greenlet.add_spawn_callback(_note_greenlet)
    greenlet: _Thread = gevent.Greenlet(function)
    _keep_from_children(greenlet).start()  # unlike Thread.start(), it lets no other greenlet run, which must not happen during a fork
    return greenlet


def _awaits_patch() -> bool:
    """Whether this is a gevent worker of gunicorn during its fork. It patches next, which threads that run by then don't survive well."""
    return _is_forking and "gunicorn.workers.ggevent" in sys.modules and not _uses_gevent() and "spawn_worker" in _gunicorn_functions()


def _start_after_patch(name: str, function: Callable[[], object]) -> None:
    events, process, started = importlib.import_module("gevent.events"), _Process(), False

    def on_event(event: object) -> None:
        nonlocal started
        if isinstance(event, events.GeventDidPatchAllEvent) and process.is_current() and not started:
            started = True
            _spawn(name, function)

    events.subscribers.append(on_event)


def _uses_gevent() -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return bool(monkey and monkey.is_module_patched("threading"))


def _note_greenlet(greenlet: Any) -> None:
    if sys.modules["gevent"].getcurrent() in _own_greenlets and greenlet not in _own_greenlets:
        _keep_from_children(greenlet)


def _keep_from_children(greenlet: Any) -> Any:
    """gevent resumes a greenlet only through these two methods."""

    def resume(method: Callable[..., object], *arguments: object) -> object:
        return method(*arguments) if greenlet in _own_greenlets else None

    greenlet.switch, greenlet.throw = functools.partial(resume, greenlet.switch), functools.partial(resume, greenlet.throw)
    _own_greenlets.add(greenlet)
    return greenlet


def _halt_greenlets() -> None:
    for greenlet in list(_own_greenlets):
        if greenlet is not sys.modules["gevent"].getcurrent():
            _own_greenlets.remove(greenlet)
            # If it waits for a socket, gevent would try to resume it without a pause, as long as that is ready.
            awaited = greenlet.gr_frame.f_locals.get("self") if greenlet.gr_frame else None
            for name in "_read_event", "_write_event":
                if getattr(awaited, name, None):
                    getattr(awaited, name).stop()


def _is_multiprocessing_child() -> bool:
    multiprocessing = sys.modules.get("multiprocessing")
    return bool(multiprocessing and multiprocessing.parent_process())


def _supervisor() -> str:
    """Names this process if it loads the program only to start others, and can't run its tasks. Otherwise empty."""
    runserver = "django" in sys.modules and sys.argv[1:2] == ["runserver"]
    if runserver and "--noreload" not in sys.argv and os.environ.get("RUN_MAIN") != "true":
        return "the reloader of Django's runserver"  # it never loads an edit
    functions = _gunicorn_functions() if _uses_gevent() else []
    if functions and not any(name.startswith("spawn_") for name in functions):
        return "gunicorn's master with gevent"  # it may wait in a way that lets no greenlet run
    return ""


def _gunicorn_functions() -> list[str]:
    """Those on the stack of the main greenlet. Needs gevent."""
    main = sys.modules["gevent"].getcurrent()
    while main.parent is not None:
        main = main.parent
    stack = traceback.walk_stack(main.gr_frame or inspect.currentframe())
    return [frame.f_code.co_name for frame, _ in stack if frame.f_globals.get("__name__", "").startswith("gunicorn.")]


def _mark_fork() -> None:
    global _fork_mark
    _fork_mark = object()


def _run_hooks(hooks: weakref.WeakKeyDictionary[object, str]) -> None:
    for reference in hooks.keyrefs():  # a copy, so other threads may add more
        owner = reference()
        if owner is not None:
            getattr(owner, hooks[owner])()


def _in_parent() -> None:
    _mark_fork()
    _run_hooks(_parent_hooks)


def _in_child() -> None:
    global _is_forking
    _halt_greenlets()
    _is_forking = True
    try:
        _run_hooks(_child_hooks)
    finally:
        _is_forking = False


if hasattr(os, "register_at_fork"):  # Windows has no fork
    os.register_at_fork(before=_mark_fork, after_in_parent=_in_parent, after_in_child=_in_child)
