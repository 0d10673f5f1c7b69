"""Workers that share a list of jobs: each job is done by its owner.

    PYTHONPATH=clients/python python3 docs/examples/workers.py [URL]

Start any number of them on any host that has a daemon. When one starts or stops, only its jobs move.
"""

import signal
import sys
import time

import ringdaemon

JOBS = [f"report-{number}" for number in range(1, 41)]


def owner(ring: ringdaemon.Ring, job: str) -> str:
    try:
        return ring.owner(job).id
    except ringdaemon.NoOwnersError:
        return "nobody"


def print_moves(before: ringdaemon.Ring, after: ringdaemon.Ring) -> None:
    for job in JOBS:
        if owner(before, job) != owner(after, job):
            print(f"moved {job}: {owner(before, job)} -> {owner(after, job)}", flush=True)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # so that the end of `with` leaves the ring
    url = sys.argv[1] if len(sys.argv) > 1 else None
    with ringdaemon.register("workers", url=url) as me:
        me.ready()
        while True:
            # Ask just before each job. If the daemon dies, is_mine turns false, because the other workers take over.
            done = [job for job in JOBS if me.is_mine(job)]
            print(f"{me.id} does {len(done)} jobs: {' '.join(done)}", flush=True)
            if me.problem:
                print(me.problem, file=sys.stderr)
            before = me.ring.ring
            time.sleep(1)
            print_moves(before, me.ring.ring)


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        pass
    except (ringdaemon.RegistrationError, TimeoutError) as error:
        sys.exit(str(error))
