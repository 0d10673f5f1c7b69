"""What the referee does to the store of its cluster, beside the events of every cluster."""

import random
import re
import signal
import time
from collections.abc import Callable
from functools import partial

from network import Host
from referee_cluster import BALLAST, BrokenPromise, Cluster, say
from referee_events import Events, draw_items
from referee_host import RefereeHost
from referee_store import Consul, Etcd, Store
from waiting import until

MAX_MOVE = 55  # seconds; less than the wait for another history, so that no daemon can have waited for that


class StoreEvents(Events):
    def __init__(self, cluster: Cluster, chance: random.Random, store: Store) -> None:
        super().__init__(cluster, chance)
        self._store = store
        own: dict[str, Callable[[], None]] = {
            "lose-store": self.lose_store,
            "lose-peers": self.lose_peers,
            "lose-rights": self.lose_rights,
            "hang-member": self.hang_member,
            "full-store": self.full_store,
            "edit-store": self.edit_store,
            "move-jobs": self.move_jobs,
            "long-outage": self.long_outage,
            "restore": self.restore,
            "restore-without-one": self.restore_without_one,
            "restore-in-blackout": self.restore_in_blackout,
            "restore-without-copy": self.restore_without_copy,
        }
        for verb, fault in {"kill": kill, "freeze": freeze, "cut": cut}.items():
            own[f"{verb}-store"] = partial(self.lose_all_members, fault)
            if not cluster.setup.has_one_endpoint:  # there, work rests if the leader's member fails
                own[f"{verb}-member"] = partial(self.lose_member, fault)
        if isinstance(store, Etcd):
            of_etcd = {"stranger": self.stranger, "empty-member": self.empty_member, "new-daemon": self.new_daemon}
            of_etcd |= {"force-new-cluster": self.force_new_cluster, "restore-new-id": self.restore_new_id}
            if not store.has_tls:  # the certificates name the first members
                of_etcd["move-etcd"] = self.move_etcd
            own |= {name: partial(event, store) for name, event in of_etcd.items()}
        if isinstance(store, Consul):
            own["replace-token"] = partial(self.replace_token, store)
        self._early = {"fill", *own}
        self.by_name |= own | {"wipe-all": self.wipe_all, "replace-host": self.replace_host}

    def move_jobs(self) -> None:
        """Folds the jobs into one value, and moves them to entries again. A host fails during the move."""
        cluster = self._cluster
        if self._filled and isinstance(self._store, Consul):
            say("  is left out: 10,000 jobs don't fit into one value")
            return
        for host in self._rollout():
            restart(host, has_options=False)
        cluster.run(self._victim(), "jobs", "--fold")
        self._edit_without(None)
        cluster.await_work()
        for number, host in enumerate(self._rollout(), 1):
            restart(host, has_options=True)
            if number == len(cluster.hosts):
                self._kill_leader_when_it_sees(host)
        job = f"{BALLAST}-moved-{self._chance.randrange(1 << 30)}"
        cluster.run(self._victim(), "job", job, "--every=24h", "--", "true")
        cluster.wait_out(lambda: "" if any(f"/job-table/entries/{job}/" in it for it in self._store.list_keys()) else "a new job isn't an entry")
        self._is_accepted(self._victim(), "DELETE", f"/jobs/{job}")

    def _kill_leader_when_it_sees(self, last: RefereeHost) -> None:
        def lacks_option() -> bool:
            return any("jobs_as_entries, but it is missing" in str(it.get("/health")) for it in self._others(last))

        until("all daemons have the option", lambda: not lacks_option(), 120, pause=0.02)
        self._kill(self._cluster.leading_host())
        self._cluster.pause(self._chance.uniform(1, 12))
        self._cluster.repair()

    def lose_member(self, fault: Callable[[Host], None]) -> None:
        """A follower and the leader, one after the other. Work must not rest, whatever the daemons say."""
        cluster = self._cluster
        for role in self._chance.sample(["leader", "follower"], 2):
            leader = self._store.leader()
            followers = [it for it in self._store.members if it is not leader]
            follower = followers[self._chance.randrange(2)]
            say(f"  chooses the store's {role}")
            with cluster.without_rests():
                fault(leader if leader and role == "leader" else follower)
                cluster.pause(self._chance.uniform(12, 26))
                cluster.repair()
                cluster.wait_out(self._store.fault)

    def hang_member(self) -> None:
        """The disk of the store's leader hangs, so it still answers and renews leases. With one endpoint, the ring's leader uses it."""
        cluster, store = self._cluster, self._store
        if isinstance(store, Etcd) and cluster.setup.has_one_endpoint:
            store.move_leader(cluster.member_of(cluster.leading_host()))
        member = store.leader() or store.members[0]
        say(f"  lets the disk of {member.name} hang, while {cluster.leading_host().name} leads")
        with cluster.with_one_leader():
            member.hang_disk(store.program)
            cluster.pause(self._chance.uniform(20, 40))
            if isinstance(store, Etcd):  # a server of Consul keeps its lead, because its heartbeats need no disk
                cluster.await_work()
            cluster.repair()
            cluster.await_work()

    def stranger(self, etcd: Etcd) -> None:
        """A member loses its disk, and returns as a cluster with another ID. A daemon that knows it then misses the true members."""
        host = self._victim()
        etcd.start_alone(self._cluster.member_of(host))
        self._meet_lone_member(etcd, host)

    def empty_member(self, etcd: Etcd) -> None:
        """The lone member has the ID of the store, as a first member has that returns with its old flags."""
        host = self._victim()
        self._isolate(etcd, self._cluster.member_of(host), is_empty=True)
        self._meet_lone_member(etcd, host)

    def new_daemon(self, etcd: Etcd) -> None:
        """A daemon that has saved nothing meets the lone member first."""
        host = self._victim()
        host.stop("daemon")
        host.wipe_disk()
        host.use_seeds(self._others(host))
        self._isolate(etcd, self._cluster.member_of(host), is_empty=True)
        self._meet_lone_member(etcd, host)

    def _isolate(self, etcd: Etcd, member: Host, is_empty: bool) -> None:
        separate(member, [it for it in etcd.members if it is not member])
        self._cluster.pause(8)  # the others elect a leader, and go on
        etcd.force_new_cluster(member, is_empty)

    def _meet_lone_member(self, etcd: Etcd, host: RefereeHost) -> None:
        cluster, member = self._cluster, self._cluster.member_of(host)
        say(f"  has started {member.name} as a cluster of its own, and cuts {host.name} off from the others")
        keys = etcd.list_keys([member])
        with cluster.with_one_leader():
            separate(host, [it for it in etcd.members if it is not member])
            if host.needs_start("daemon"):
                host.run_daemon()
            named = f"{member.ip}:2379 has the cluster ID"
            cluster.wait_out(lambda: "" if named in str(self._cluster.warnings_of(host)) else f"{host.name} doesn't name {member.name}")
            cluster.pause(70)  # longer than the wait for another history
            cluster.await_work(elsewhere={"lead": host})
            if written := set(etcd.list_keys([member])).difference(keys):
                raise BrokenPromise(f"daemons have written to {member.name}: {written}")
            member.stop("etcd")
            for each in [host, *etcd.members]:
                each.run("nft", "flush ruleset")
            etcd.add_again(member)

    def force_new_cluster(self, etcd: Etcd) -> None:
        """First as etcd's manual recovers from the loss of most members. Then by mistake, while the others go on."""
        cluster, survivor = self._cluster, etcd.leader() or etcd.members[0]
        lost = [it for it in etcd.members if it is not survivor]
        with cluster.with_one_leader():
            for member in lost:
                cut(member)
            etcd.force_new_cluster(survivor)
            cluster.await_work()
            for member in lost:
                member.stop("etcd")
            etcd.grow_from(survivor)
        cluster.recover()
        if not cluster.setup.has_one_endpoint:  # there, the survivor's daemon can't tell the two histories apart
            host = self._victim()
            self._isolate(etcd, cluster.member_of(host), is_empty=False)
            self._meet_lone_member(etcd, host)

    def move_etcd(self, etcd: Etcd) -> None:
        """All daemons move to a copy of etcd, except one that is off. That one returns with the old endpoints."""
        cluster, late = self._cluster, self._victim()
        movers = self._others(late)
        self._power_off(late)
        cluster.await_work()
        for host in movers:
            host.stop("daemon", signal.SIGUSR1)
        old = etcd.move()

        def start_anew(host: RefereeHost) -> None:
            for pair in zip(old, etcd.members, strict=True):
                host.replace_endpoint(*pair)
            host.run_daemon()

        began = time.monotonic()
        for host in movers:
            start_anew(host)
        cluster.wait_out(lambda: "" if any(it.leads() for it in movers) else "nobody leads in the new etcd")
        took = time.monotonic() - began
        say(f"  a daemon leads in the new etcd after {took:.0f} s")
        if took > MAX_MOVE:
            raise BrokenPromise(f"the move has taken {took:.0f} s")
        cluster.await_work()
        late.repair()
        warnings = {late: "still uses the old etcd"} | dict.fromkeys(movers, f"still use the old one: {late.name}.")
        cluster.wait_out(lambda: next((f"{it.name} doesn't warn" for it, text in warnings.items() if text not in str(cluster.warnings_of(it))), ""))
        cluster.await_work(elsewhere={"lead": late})
        late.stop("daemon", signal.SIGUSR1)
        start_anew(late)
        for member in old:
            member.power_off()

    def restore_new_id(self, etcd: Etcd) -> None:
        etcd.change_id()
        self.restore()

    def lose_all_members(self, fault: Callable[[Host], None], seconds: int = 0) -> None:
        for member in self._store.members:
            fault(member)
        self._cluster.pause((seconds or self._chance.choice([1, 12, 40])) + self._chance.uniform(0, 6))

    def long_outage(self) -> None:
        """It lasts longer than heartbeat_timeout."""
        self.lose_all_members(self._chance.choice([kill, freeze, cut]), seconds=65)
        for host in self._cluster.hosts:
            status, answer = host.request("GET", "/rings/default/owners?key=a")
            if status != 200:
                raise BrokenPromise(f"without the store, a lookup on {host.name} gets {status}: {answer}")

    def replace_token(self, consul: Consul) -> None:
        """Nobody reloads the daemons. An agent accepts a revoked token for another 30 s."""
        with self._cluster.without_rests():
            token = consul.issue_token()
            for host in self._cluster.hosts:
                (host.folder / "store.token").write_text(token)
            consul.revoke_oldest_token()
            self._cluster.pause(50)

    def edit_store(self) -> None:
        """Deletes or overwrites an entry that is at rest. Every second time, the leading host then loses its disk."""
        cluster, store = self._cluster, self._store
        name = f"{BALLAST}-edited-{self._chance.randrange(1 << 30)}"
        cluster.run(self._victim(), "pool", name, "--count=1")
        key = next(it for it in store.list_keys() if it.endswith("/pools/entries/" + name))
        cluster.pause(3)
        say(f"  edits {key}")
        store.edit(key, self._chance.choice([None, "oops"]))
        if self._chance.random() < 0.5:
            host = cluster.leading_host()
            self._power_off(host)
            host.wipe_disk()
            cluster.repair()

        def silence() -> str:
            warnings = [it for host in cluster.hosts for it in self._cluster.warnings_of(host) if "writes back " + name in it["what"]]
            is_stored = {key, key.split("/pools/")[0] + "/repaired"} <= set(store.list_keys())
            return "" if warnings and is_stored and store.end_warning(warnings[0]["action"]) else f"{key} isn't written back and reported"

        cluster.wait_out(silence)
        self._is_accepted(self._victim(), "DELETE", f"/pools/{name}")

    def lose_store(self) -> None:
        host = self._victim()
        say(f"  cuts {host.name} off from the store while {self._cluster.leading_host().name} leads")
        separate(host, self._store.members)
        others, warning = self._others(host), f"can't use the store of the ring default: {host.name}."
        self._cluster.wait_out(lambda: next((f"{it.name} doesn't name it" for it in others if warning not in str(self._cluster.warnings_of(it))), ""))
        self._cluster.await_work(elsewhere={"lead": host})
        self._restart_all(others, connected=self._cluster.hosts)

    def _restart_all(self, hosts: list[RefereeHost], connected: list[RefereeHost]) -> None:
        """One after the other. The hosts that reach each other must then agree on the owners of keys."""

        def disagreement() -> str:
            for key in range(30):
                owners = {it.name: [one["id"] for one in it.get(f"/rings/default/owners?key={key}").get("instances", [])] for it in connected}
                if not all(it and it == owners[connected[0].name] for it in owners.values()):
                    return f"the key {key} has the owners {owners}"
            return ""

        for host in hosts:
            say(f"  restarts {host.name}")
            host.stop("daemon", self._chance.choice([signal.SIGUSR1, signal.SIGTERM]))
            host.run_daemon()
            self._cluster.wait_out(lambda: next((f"{it.name} isn't ready" for it in hosts if not it.is_ready()), ""))
            self._cluster.await_work()
            self._cluster.wait_out(disagreement)

    def lose_rights(self) -> None:
        """No data changes, so the warning of a restore would fail the run."""
        self._store.set_rights(False)
        self._cluster.pause(self._chance.choice([2, 12]) + self._chance.uniform(0, 6))
        self._store.set_rights(True)

    def lose_peers(self) -> None:
        """The host can still hold the store's lock. If it kept it, only its own programs would get work."""
        host = self._victim()
        say(f"  cuts {host.name} off from its peers while {self._cluster.leading_host().name} leads")
        separate(host, [*self._others(host)])
        self._cluster.await_work(elsewhere=dict.fromkeys(["lead", "billing", "web", *self._cluster.items], host))
        refusal = host.command("forget", "default", "--all-unhealthy", "--yes")
        if "the store has fresh heartbeats" not in refusal.stdout:
            raise BrokenPromise(f"without its peers, {host.name} doesn't refuse to forget them: {refusal.stdout}")
        self._restart_all(self._others(host), connected=self._others(host))

    def full_store(self) -> None:
        """Once a daemon has named the cause, it must keep doing so, although it can still read."""
        cluster = self._cluster
        say("  fills the store")
        self._store.fill()
        cluster.wait_out(self._hidden_cause)
        say("  all daemons name the cause")
        end = time.monotonic() + self._chance.uniform(20, 40)
        while time.monotonic() < end:
            if hidden := self._hidden_cause():
                raise BrokenPromise(hidden)
            cluster.pause(2)
        say("  makes room")
        self._store.make_room()
        cluster.await_work()
        self._store.lift_quota()

    def restore(self) -> None:
        self._save_and_edit()
        self._restore()

    def restore_without_one(self) -> None:
        """The absent daemon can't tell the next leader what it has granted, but its programs may still hold that."""
        cluster = self._cluster
        self._save_and_edit()
        absent = self._chance.choice([self._victim(), self._holders("billing")[0][0]])
        faults: list[Callable[[RefereeHost], None]] = [self._freeze, partial(self._freeze_program, program="daemon"), self._power_off]
        self._chance.choice(faults)(absent)
        self._restore(absent)
        cluster.pause(self._chance.choice([1, 12, 40]))

    def restore_in_blackout(self) -> None:
        self._save_and_edit()
        self.blackout()
        self._restore()

    def restore_without_copy(self) -> None:
        """Only one host knows of the edit, and it returns when the others already work with the old list."""
        cluster, witness = self._cluster, self._victim()
        self._save()
        for host in self._others(witness):
            self._power_off(host)
        cluster.edit(witness, draw_items(self._chance))
        cluster.pause(3)
        self._power_off(witness)
        cluster.let_items_rest()
        self._restore(witness)
        self._run_early(*self._others(witness))

    def wipe_all(self) -> None:
        """The store has everything that was confirmed."""
        self._edit_without(None)
        self.blackout()
        say("  wipes the disks of all hosts")
        for host in self._cluster.hosts:
            host.wipe_disk()

    def _save(self) -> None:
        say("  saves a snapshot")
        self._store.save()

    def _save_and_edit(self) -> None:
        """The snapshot then has an older list, and older terms and grants."""
        self._save()
        self._edit_without(None)
        self._cluster.run(self._victim(), "resign", "billing")
        self._cluster.await_work()

    def _restore(self, *absent: RefereeHost) -> None:
        say("  restores the snapshot")
        self._cluster.expect_restore(absent)
        self._store.restore(raises_revision=self._chance.random() < 0.5)

    def _hidden_cause(self) -> str:
        for host in self._cluster.hosts:
            said = host.command("status").stdout
            if not re.search(self._store.full_warning, said):
                return f'the store is full, but "status" on {host.name} says: {said}'
        return ""


def restart(host: RefereeHost, has_options: bool) -> None:
    host.set_store_options(has_options)
    host.restart_daemon()


def kill(member: Host) -> None:
    say(f"  kills {member.name}")
    for name in member.processes:
        member.stop(name)


def freeze(member: Host) -> None:
    say(f"  freezes {member.name}")
    member.signal_all(signal.SIGSTOP)


def cut(member: Host) -> None:
    say(f"  drops all packets at {member.name}")
    member.unplug()


def separate(host: Host, others: list[Host]) -> None:
    for other in others:
        host.drop(f"ip saddr {other.ip}")
        other.drop(f"ip saddr {host.ip}")
