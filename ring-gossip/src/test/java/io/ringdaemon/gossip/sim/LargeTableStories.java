package io.ringdaemon.gossip.sim;

import static io.ringdaemon.gossip.sim.VotedCluster.MINUTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.sim.SimPool.SimWorker;
import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.kv.Key;
import io.ringdaemon.lifecycle.Phase;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobList;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Tables that are larger than what a connection takes at once. */
final class LargeTableStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("large-table-voter-replaced", 4, LargeTableStories::voterReplaced),
          new Scenario("large-table-disk-lost", 3, LargeTableStories::diskLost),
          new Scenario("large-table-slow-voter", 3, LargeTableStories::slowVoter),
          new Scenario("large-table-thin-links", 3, LargeTableStories::thinLinks),
          new Scenario("large-table-taken-over-slowly", 3, LargeTableStories::takenOverSlowly),
          new Scenario("large-table-answer-lost", 3, LargeTableStories::answerLost),
          new Scenario("large-table-blank-voter", 3, LargeTableStories::blankVoter));

  /** With their data, 3 MB. */
  private static final int ITEMS = 3_000;

  private static final int JOBS = 3_000;

  /** Of the items and the jobs. Gossip brings them once, and the leader's snapshot may too. */
  private static final int TABLE_BYTES = 3_200_000;

  private LargeTableStories() {}

  /** Three voters with a large pool, on a network of 10, 100 or 1,000 Mbit/s. */
  private static VotedCluster filled(Simulation sim, int count, int size) {
    VotedCluster cluster = new VotedCluster(sim, count, 3);
    cluster.checked = false; // it looks for items in the table of small pools
    long bandwidth = List.of(1_250_000, 12_500_000, 125_000_000).get(sim.chance().nextInt(3));
    sim.tell("connections carry %d bytes per second".formatted(bandwidth));
    sim.mesh().bandwidth(bandwidth);
    cluster.pool.data =
        item -> {
          byte[] incompressible = new byte[750];
          sim.chance().nextBytes(incompressible);
          return Base64.getEncoder().encodeToString(incompressible);
        };
    List<String> items = IntStream.range(0, size).mapToObj(i -> "camera-" + i).toList();
    var answer = cluster.pool.list(cluster.names.get(sim.chance().nextInt(count)), items);
    sim.runUntil(MINUTE, "the list is stored", answer::isDone);
    assertThat(answer.join().getDecision()).as(answer.join().getReason()).isEqualTo(Decision.DONE);
    cluster.confirmed.addAll(items);
    sim.runFor(Duration.ofSeconds(5));
    sim.mesh().conditions(Conditions.CALM.loss(sim.chance().nextInt(2) * 0.02).doubling(0.02));
    return cluster;
  }

  private static void wipe(Simulation sim, VotedCluster cluster, String host) {
    sim.tell(host + " loses its disk");
    sim.node(host).kill();
    sim.disk(host).lose();
    sim.disk(host).peers().addAll(cluster.names);
    sim.runFor(Duration.ofMillis(50));
    cluster.start(host);
  }

  /** The newcomer has only just started. Afterwards another of the first voters dies. */
  private static void voterReplaced(Simulation sim, int count) {
    VotedCluster cluster = filled(sim, count, ITEMS);
    List<String> voters = Scenarios.shuffled(sim, cluster.hosts(0, 1, 2));
    String newcomer = cluster.names.get(3);
    sim.node(voters.get(0)).kill();
    wipe(sim, cluster, newcomer);
    cluster.change(voters.get(1), List.of(voters.get(0)), List.of(newcomer)).awaitDone();
    sim.node(voters.get(1)).kill();
    cluster.assertNothingIsLost();
  }

  /**
   * Each voter in turn loses its disk, sometimes twice in a row. A new leader may be that voter,
   * and must then fetch the whole table.
   */
  private static void diskLost(Simulation sim, int count) {
    int items = 4_000; // more than an outbox takes at once
    VotedCluster cluster = filled(sim, count, items);
    List<String> voters = Scenarios.shuffled(sim, cluster.hosts(0, 1, 2));
    for (String voter : voters) {
      wipe(sim, cluster, voter);
      if (sim.chance().nextBoolean()) {
        sim.runFor(Duration.ofMillis(sim.chance().nextInt(3_000)));
        wipe(sim, cluster, voter);
      }
      sim.runUntil(MINUTE, voter + " has the tables", sim.disk(voter)::hasCompletePools);
      assertThat(sim.node(voter).pools().table().pool(SimPool.POOL).items()).hasSize(items);
    }
    sim.node(voters.get(0)).kill();
    cluster.assertNothingIsLost();
  }

  /**
   * A voter that has lost its disk reads slowly. Whatever is sent again because its answer is late
   * makes it later still.
   */
  private static void slowVoter(Simulation sim, int count) {
    VotedCluster cluster = filled(sim, count, ITEMS);
    sim.mesh().conditions(Conditions.CALM);
    addJobs(sim, cluster.node(0));
    String slow = cluster.names.get(sim.chance().nextInt(count));
    int speed = 150_000 + sim.chance().nextInt(100_000);
    sim.tell("%s reads %d bytes per second".formatted(slow, speed));
    Bottleneck reader = sim.mesh().readsSlowly(slow, speed);
    wipe(sim, cluster, slow);
    sim.runUntil(
        MINUTE.multipliedBy(4),
        slow + " has the tables, and is up",
        () ->
            sim.disk(slow).hasCompletePools()
                && sim.node(slow).phase() instanceof Phase.Active
                && sim.running().stream()
                    .allMatch(it -> VotedCluster.vote(it).problems().isEmpty()));
    assertThat(reader.bytes()).as("bytes sent to " + slow).isLessThan(3 * TABLE_BYTES);
  }

  /**
   * Over links of 3 Mbit/s, which may be long and lossy too, a list is stored, and a voter that has
   * lost its disk catches up.
   */
  private static void thinLinks(Simulation sim, int count) {
    VotedCluster cluster = filled(sim, count, 10);
    sim.mesh().bandwidth(0);
    Duration oneWay = Duration.ofMillis(List.of(15, 80).get(sim.chance().nextInt(2)));
    sim.mesh()
        .conditions(
            Conditions.CALM
                .latency(oneWay, oneWay.plusMillis(1))
                .loss(sim.chance().nextInt(2) * 0.002));
    List<Bottleneck> links =
        cluster.names.stream().map(it -> sim.mesh().thinLink(it, 375_000)).toList();
    SimNode leader = sim.node(sim.agreedLeader().orElseThrow());
    Set<Long> epochs = new HashSet<>();
    sim.always(() ->
        leader
            .leadership()
            .leaderAt(leader.loop().nanoTime())
            .ifPresent(it -> epochs.add(it.epoch())));
    sim.always(() -> sim.running().forEach(it -> assertThat(it.store().problems()).isEmpty()));
    String follower = follower(sim, cluster);

    var answer = cluster.pool.list(follower, Pool.numbers(ITEMS));
    sim.runUntil(
        MINUTE,
        "half of the list is stored",
        () -> sim.node(follower).pools().uploadProgress(SimPool.POOL).orElse(0.0) > 0.5);
    sim.runUntil(Duration.ofSeconds(40), "the list is stored", answer::isDone);
    assertThat(answer.join().getAdded()).as(answer.join().getReason()).isEqualTo(ITEMS);
    // Three copies are needed: one to the leader, and two from it.
    assertThat(links.stream().mapToLong(Bottleneck::bytes).sum()).isLessThan(6L * TABLE_BYTES);
    assertThat(epochs).hasSize(1);

    wipe(sim, cluster, follower);
    sim.runUntil(MINUTE, follower + " has the tables", sim.disk(follower)::hasCompletePools);
    // A voter without a disk may have promised any epoch, so the leader takes one more.
    assertThat(epochs).hasSizeLessThanOrEqualTo(2);
    assertThat(sim.agreedLeader()).contains(leader.name());
  }

  /**
   * The leader dies during an upload that one follower has missed. So the copies of the lists
   * differ, and the next leader needs longer than a lease to fetch them.
   */
  private static void takenOverSlowly(Simulation sim, int count) {
    VotedCluster cluster = filled(sim, count, 10);
    sim.mesh().conditions(Conditions.CALM);
    String leader = sim.agreedLeader().orElseThrow();
    List<String> followers = cluster.names.stream().filter(it -> !it.equals(leader)).toList();
    SimWorker worker = cluster.pool.hire("w", followers.get(0));
    sim.runUntil(MINUTE, "all items run", () -> worker.items().size() == 10);
    sim.runUntil(MINUTE, "a long list is stored", setLongList(cluster, leader)::isDone);
    sim.runFor(Duration.ofSeconds(10));
    sim.mesh().bandwidth(0);
    followers.forEach(it -> sim.mesh().thinLink(it, 125_000));
    sim.mesh().cut(leader, followers.get(1));
    var _ = setLongList(cluster, leader);
    sim.runUntil(
        MINUTE,
        "a part of the next is stored",
        () -> sim.node(leader).pools().uploadProgress("other").orElse(0.0) > 0.2);

    sim.node(leader).kill();
    sim.runFor(MINUTE);

    assertThat(worker.items()).hasSize(10);
    assertThat(cluster.pool.starts()).isEqualTo(10);
  }

  private static CompletableFuture<PoolResult> setLongList(VotedCluster cluster, String host) {
    List<String> items = Pool.numbers(ITEMS);
    PoolEdit.Builder list =
        PoolEdit.newBuilder()
            .addAllItems(items)
            .addAllData(items.stream().map(cluster.pool.data).toList());
    return cluster.pool.submit(host, PoolRequest.newBuilder().setPool("other").setEdit(list));
  }

  private static String follower(Simulation sim, VotedCluster cluster) {
    String leader = sim.agreedLeader().orElseThrow();
    return cluster.names.stream().filter(it -> !it.equals(leader)).findFirst().orElseThrow();
  }

  /** The leader dies when a voter has stored a list, but before it has answered. */
  private static void answerLost(Simulation sim, int count) {
    VotedCluster cluster = filled(sim, count, 10);
    sim.mesh().conditions(Conditions.CALM.latency(Duration.ofMillis(150), Duration.ofMillis(151)));
    SimNode leader = sim.node(sim.agreedLeader().orElseThrow());
    SimNode follower = sim.node(follower(sim, cluster));
    List<String> items = Pool.numbers(100);
    PoolEdit.Builder edit =
        PoolEdit.newBuilder()
            .addAllItems(items)
            .addAllData(items.stream().map(cluster.pool.data).toList());

    var answer =
        cluster.pool.submit(follower.name(), PoolRequest.newBuilder().setEdit(edit).setEditId(7));
    sim.runUntil(
        MINUTE,
        "a voter has the list",
        () -> follower.pools().table().pool(SimPool.POOL).lists("0"));
    leader.kill();
    sim.runUntil(MINUTE, "an answer", answer::isDone);
    assertThat(List.of(answer.join().getAdded(), answer.join().getRemoved()))
        .containsExactly(100, 10);
  }

  private static void addJobs(Simulation sim, SimNode node) {
    JobList.Builder list = JobList.newBuilder();
    Instant now = node.clock();
    for (int i = 0; i < JOBS; i++) {
      JobRun.Builder run =
          JobRun.newBuilder().setEpoch(1).setNode(node.name()).setState(JobRun.State.SUCCEEDED);
      list.addJobs(
          Job.newBuilder()
              .setName("job-" + i)
              .setIndex(now.toEpochMilli())
              .setTimestamp(now.getEpochSecond())
              .setTurn(now.toEpochMilli())
              .setEvery(Duration.ofDays(1).toMillis())
              .addRuns(run.setHolder(Long.toHexString(sim.chance().nextLong()))));
    }
    JobTable jobs = JobCodec.INSTANCE.decode(list.build().toByteArray());
    Key<JobTable> key = JobMember.key(node.member());
    node.loop().execute(() -> node.store().cas(key, held -> held.merge(jobs).value()));
    sim.runFor(Duration.ofSeconds(20));
  }

  /** Gossip reaches a voter that has lost its disk, but the larger parts of a table don't. */
  private static void blankVoter(Simulation sim, int count) {
    VotedCluster cluster = filled(sim, count, 200);
    sim.mesh().conditions(Conditions.CALM);
    String blank = follower(sim, cluster);
    sim.mesh().losesMessagesAbove(20_000);
    wipe(sim, cluster, blank);
    sim.runUntil(
        MINUTE,
        "all warn of the voter",
        () ->
            sim.running().stream()
                .map(node -> VotedCluster.vote(node).problems().toString())
                .allMatch(it -> it.contains(blank + " started with an empty data_dir")));
    sim.mesh().heal();
    sim.runUntil(
        MINUTE,
        "the warning ends",
        () -> sim.running().stream().allMatch(it -> VotedCluster.vote(it).problems().isEmpty()));
    assertThat(sim.disk(blank).hasCompletePools()).isTrue();
  }
}
