package io.ringdaemon.whole;

import static java.time.Duration.ofSeconds;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** What can happen to one host of a {@link Fleet}, on a sound network unless it says otherwise. */
@SuppressWarnings("ImmutableEnumChecker") // the scripts have no state
enum HostLife {
  /** It comes from an image with the package and the lines of all jobs, and joins later. */
  INSTALLED(fleet -> {
    SimHost host = fleet.addHost();
    String joined = host.file;
    host.file = Fleet.packagedFile(host);
    fleet.start(host);
    fleet.cluster.runFor(ofSeconds(70));
    host.stop();
    host.file = joined;
    host.start();
  }),

  /** It is new, and its file leaves out the voters. With voters, it is then cut off for a while. */
  ADDED_BY_HAND(fleet -> {
    SimHost host = fleet.addHost();
    Fleet.leaveOutVoters(host);
    fleet.start(host);
    if (fleet.cluster.layout.voters() > 0) {
      fleet.cluster.runFor(ofSeconds(8));
      fleet.cluster.network.cutOff(Set.of(host.address()));
      fleet.cluster.runFor(ofSeconds(70));
      fleet.cluster.repairNetwork();
    }
  }),

  /** A copy of its disk starts beside it, with another name and address. */
  CLONED(fleet -> {
    SimHost copy = fleet.addHost();
    copy.file = Fleet.placed(fleet.subject.file, copy.name, Fleet.ip(copy));
    copy.disk.copyFrom(fleet.subject.disk);
    fleet.start(copy);
  }),

  EMPTIED_AFTER_A_STOP(fleet -> {
    fleet.stop(fleet.subject);
    fleet.returnEmpty();
  }),

  EMPTIED_AFTER_A_CRASH(fleet -> {
    fleet.subject.powerOff();
    fleet.returnEmpty();
  }),

  /** It is away until the others have restarted, and so no longer know it as a peer. */
  EMPTIED_MUCH_LATER(fleet -> {
    fleet.stop(fleet.subject);
    fleet.restartOthers();
    fleet.returnEmpty();
  }),

  /** Its file has lost the line with the voters too. */
  EMPTIED_WITHOUT_VOTERS(fleet -> {
    fleet.subject.powerOff();
    Fleet.leaveOutVoters(fleet.subject);
    fleet.returnEmpty();
  }),

  RENAMED(fleet -> {
    SimHost host = fleet.subject;
    fleet.stop(host);
    host.file = Fleet.placed(host.file, "renamed", Fleet.ip(host));
    fleet.start(host);
  }),

  MOVED(fleet -> {
    fleet.stop(fleet.subject);
    fleet.move(fleet.subject, "192.0.2.50");
    fleet.start(fleet.subject);
  }),

  /** As a container that is replaced. */
  MOVED_AND_EMPTIED(fleet -> {
    fleet.subject.powerOff();
    fleet.move(fleet.subject, "192.0.2.50");
    fleet.returnEmpty();
  }),

  /** Its disk is from before the daily job ran. */
  RESTORED(fleet -> {
    fleet.subject.powerOff();
    fleet.cluster.runFor(fleet.cluster.between(0, 20_000));
    fleet.subject.disk.copyFrom(fleet.backup);
    fleet.start(fleet.subject);
  }),

  /** Another cluster's host has its name and address before the peers have noticed the crash. */
  REPLACED_AT_ONCE(fleet -> fleet.replaceByStranger(fleet.cluster.between(0, 1_500))),

  REPLACED_LATER(fleet -> fleet.replaceByStranger(fleet.cluster.between(20_000, 40_000))),

  /** All hosts start at once with their disks, and each has the address of another, as pods may. */
  SHUFFLED(fleet -> {
    List<SimHost> hosts = fleet.cluster.hosts;
    List<String> ips = new ArrayList<>(hosts.stream().map(Fleet::ip).toList());
    Collections.rotate(ips, 1);
    hosts.forEach(SimHost::powerOff);
    hosts.forEach(host -> fleet.move(host, ips.removeFirst()));
    hosts.forEach(
        host -> fleet.cluster.time.after(fleet.cluster.between(0, 500), () -> fleet.start(host)));
  });

  final Consumer<Fleet> script;

  HostLife(Consumer<Fleet> script) {
    this.script = script;
  }
}
