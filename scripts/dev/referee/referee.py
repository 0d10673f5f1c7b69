"""Tests from outside that work runs once, and what was confirmed stays, or somebody is told. Hosts that "init" has set up run leaders,
a pool, "once", "job", "lead" and a registered service, in Java, Python, Go and Node.js. A seed draws faults and procedures of the manual.
docs/dev/referee.md has the rules."""

import argparse
import itertools
import random
import subprocess
import sys
import time

from network import begin
from referee_alarms import BY_EVENT
from referee_cluster import BrokenPromise, Cluster, Setup, say
from referee_events import CLOCK_EVENTS, LONG_ABSENCE, Events, draw_items
from referee_history import History
from referee_store import Consul, Etcd
from referee_store_events import StoreEvents

FIRST_EVENT = "freeze-work"  # so that even the shortest run depends on a watchdog


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/dev/referee/run", description=__doc__, allow_abbrev=False)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31), help="default: any")
    parser.add_argument("--minutes", type=float, default=30, help="after which no further event begins (30)")
    parser.add_argument("--count", type=int, help="so many events at most; unlike --minutes, they are the same on every machine")
    parser.add_argument("--events", nargs="+", metavar="EVENT", help="only these, in this order")
    parser.add_argument("--without", nargs="+", metavar="EVENT", default=[], help="never these")
    parser.add_argument("--patience", type=int, default=1, help="of the voters (1, as for users); 4 suits a busy machine")
    parser.add_argument("--defaults", action="store_true", help="the daemons get no more patience or priority than those of users")
    parser.add_argument("--fallbacks", action="store_true", help="the daemons stand in for each other")
    parser.add_argument("--locks", action="store_true", help="also \"consul lock\", Patroni's client, and the check of linearizability")
    parser.add_argument("--weights", action="store_true", help="the pool has weights and a join delay; new weights or a pause follow each event")
    parser.add_argument("--two-hosts", action="store_true", help="instead of three voters; the rules are weaker")
    parser.add_argument("--five-hosts", action="store_true", help="also without voters, as the daemon's defaults have it")
    parser.add_argument("--store", choices=["etcd", "consul"], help="three members of it, instead of voters")
    parser.add_argument("--current-etcd", action="store_true", help="that of scripts/dev/partners, instead of the installed one")
    parser.add_argument("--tls", action="store_true", help="etcd and its clients have certificates")
    parser.add_argument("--one-endpoint", action="store_true", help="each daemon knows only one member of etcd")
    options = parser.parse_args()
    if options.two_hosts and options.five_hosts:
        parser.error("choose one of --two-hosts and --five-hosts")
    hosts = 2 if options.two_hosts else 5 if options.five_hosts else 3
    if hosts != 3 and options.store:
        parser.error("a store gets three hosts, so leave out --two-hosts and --five-hosts")
    if (options.current_etcd or options.tls or options.one_endpoint) and options.store != "etcd":
        parser.error("--current-etcd, --tls and --one-endpoint need --store etcd")
    if hosts != 3 and (options.locks or options.fallbacks):
        parser.error("the rules for --locks and --fallbacks need voters, so leave out --two-hosts and --five-hosts")

    own_clocks = bool(CLOCK_EVENTS.intersection(options.events) if options.events else CLOCK_EVENTS.difference(options.without))
    store = {"etcd": Etcd(options.current_etcd, options.tls), "consul": Consul()}.get(options.store)
    has_voters = hosts == 3 and not store
    setup = Setup(
        hosts, options.patience, has_voters, store, options.fallbacks, options.locks, own_clocks, options.defaults, options.weights, options.one_endpoint
    )
    chance, cluster = random.Random(options.seed), Cluster(setup)
    events = StoreEvents(cluster, chance, store) if store else Events(cluster, chance)
    by_name = events.by_name | {FIRST_EVENT: cluster.freeze_work, "load": events.load}
    if not store:
        by_name[LONG_ABSENCE] = lambda: None  # it comes before the work starts
    if unknown := {*(options.events or []), *options.without} - by_name.keys():
        parser.error(f"no event {', '.join(unknown)}; there are: {' '.join(by_name)}")
    if without_alarms := by_name.keys() - BY_EVENT.keys():
        parser.error(f"alarms.txt lacks the events {' '.join(without_alarms)}")
    begin("go", "node", "javac", "su", "tc", "strace", *(["etcd", "etcdctl", "openssl"] if options.store == "etcd" else []), own_clocks=own_clocks)
    say(f"seed {options.seed}")
    done = []
    history = History(cluster)
    try:
        if not store and (LONG_ABSENCE in options.events if options.events else LONG_ABSENCE not in options.without):
            say(f"sets the cluster up for {LONG_ABSENCE}")
            events.long_absence()
        else:
            cluster.set_up()
        cluster.start(draw_items(chance, 5 * max(3, hosts)))  # one for each worker, because the first event needs "work" to have one
        deadline = time.monotonic() + 60 * options.minutes
        names = options.events or itertools.chain({FIRST_EVENT}.difference(options.without), events.draw(options.without))
        for name in itertools.islice(names, options.count):
            if time.monotonic() > deadline:
                break
            say(name)
            done.append(name)
            with cluster.with_alarms_of(name), history.checked(name):
                by_name[name]()
                cluster.recover()
    except (BrokenPromise, subprocess.SubprocessError, TimeoutError) as broken:
        say(f"FAILED with seed {options.seed} after {' '.join(done) or 'the start'}:\n{broken}")
        print("The daemons say:", *(cluster.problems() or ["healthy"]), sep="\n  ")
        sys.exit(1)
    finally:
        cluster.stop_watching()
    rules = cluster.rules
    say(
        f"all checks held through {len(done)} events and {sum(it.begins for it in rules.progress.values())} tasks. "
        f"{rules.excused_meetings} met a frozen one after its lease. The longest rest without a warning took {rules.longest_silent_rest:.0f} s. "
        f"{cluster.repeats} refused commands were repeated"
    )
    if options.locks:
        say(f"{history.outcomes.total()} requests were linearizable: {dict(history.outcomes)}")
    if setup.can_split:
        say(f"{rules.begins_in_splits} tasks began under the weaker rules of a split")


main()
