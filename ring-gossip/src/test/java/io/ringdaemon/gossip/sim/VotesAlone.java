package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.World;
import io.ringdaemon.vote.StampedList;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoterList;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The vote without an election, which would mostly let one node ask. Here all ask all the time, for
 * five minutes, and restart at random. One is a clone of a voter, with its name and disk but
 * another address. Of ten messages one is lost and one is up to 6 s late; some arrive twice.
 *
 * <p>A quarter of the processes are of a release that neither cuts leases nor reports their age.
 * The clocks of all differ by up to 1 %.
 */
final class VotesAlone {
  private static final String CLONE = "clone";

  private final Simulation sim;
  private final RandomGenerator chance;
  private final VoterList list;
  private final Map<String, Node> nodes = new TreeMap<>();
  private final Map<NodeLife, String> addresses = new HashMap<>();
  private final LeaseStarts leaseStarts = new LeaseStarts();
  private final int maxPatience;
  private final Set<NodeLife> unreachable = new HashSet<>();
  private int wins;

  private VotesAlone(Simulation sim, int count, int maxPatience) {
    this.maxPatience = maxPatience;
    this.sim = sim;
    this.chance = sim.chance();
    this.list = new VoterList(Simulation.names(count));
  }

  /** Each process has a random patience, up to {@code maxPatience}. */
  static void run(Simulation sim, int count, int maxPatience) {
    new VotesAlone(sim, count, maxPatience).play();
  }

  /**
   * While the leader stalls, another is elected and dies. The voter between them loses its disk.
   */
  static void losesDiskInALapse(Simulation sim, int count) {
    VotesAlone story = new VotesAlone(sim, count, 1);
    List<String> names = story.list.addresses();
    names.forEach(name -> story.nodes.put(name, story.new Node(name)));
    Node first = story.elect(names.get(0));
    first.loop.freeze(Duration.ofMinutes(2));
    story.unreachable.add(first.id);
    story.elect(names.get(1)).loop.kill();
    story.nodes.get(names.get(2)).loop.kill();
    sim.disk(names.get(2)).lose();
    story.nodes.put(names.get(2), story.new Node(names.get(2)));
    story.unreachable.clear();

    sim.time().runUntil(Duration.ofMinutes(3), () -> !first.asks || first.holdsVotes());

    assertThat(first.holdsVotes()).as("the old epoch leads again").isFalse();
  }

  private Node elect(String name) {
    Node node = nodes.get(name);
    node.loop.enter(node::ask);
    sim.time().runUntil(Duration.ofMinutes(1), node::holdsVotes);
    return node;
  }

  private void play() {
    Stream.concat(list.addresses().stream(), Stream.of(CLONE))
        .forEach(name -> nodes.put(name, new Node(name)));
    for (int step = 0; step < 3_000; step++) {
      sim.runFor(Duration.ofMillis(100));
      for (String name : List.copyOf(nodes.keySet())) {
        Node node = nodes.get(name);
        node.checkLeases();
        if (chance.nextInt(500) == 0) {
          node.loop.kill();
          if (chance.nextBoolean()) {
            sim.disk(name).lose();
          }
          nodes.put(name, new Node(name));
        } else if (chance.nextInt(300) == 0) {
          node.loop.freeze(Duration.ofMillis(chance.nextInt(5_000)));
        } else if (!node.asks || chance.nextInt(60) == 0) {
          node.loop.enter(node::ask);
        }
      }
    }
    assertThat(wins).isGreaterThan(10 / maxPatience);
  }

  /** Its elapsed time passes at another speed. */
  private record DriftingLoop(Loop loop, double speed) implements Loop {
    @Override
    public boolean inside() {
      return loop.inside();
    }

    @Override
    public long nanoTime() {
      return (long) (loop.nanoTime() * speed);
    }

    @Override
    public void execute(Runnable task) {
      loop.execute(task);
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
      return loop.after(Duration.ofNanos((long) (delay.toNanos() / speed) + 2), task);
    }
  }

  private final class Node implements Courier {
    private final VirtualTime.Node loop = sim.time().node();
    private final Loop drifting = new DriftingLoop(loop, chance.nextDouble(0.995, 1.005));
    private final NodeLife id;
    private final Vote vote;
    private final Map<String, Receiver> receivers = new HashMap<>(); // by topic
    private boolean asks;

    private Node(String name) {
      String original = name.equals(CLONE) ? list.addresses().get(0) : name;
      sim.disk(original).copyTo(sim.disk(name));
      id = new NodeLife(original, addresses.size() + 1);
      addresses.put(id, name);
      vote =
          new Vote(
              new Vote.Context(
                  new World(loop.world().clock(), drifting, loop.world().chance()),
                  "ring",
                  id,
                  voter -> Optional.of(nodes.get(voter).id),
                  this,
                  sim.disk(name).voteStore(loop),
                  chance.nextInt(1, maxPatience + 1)),
              StampedList.configured(list),
              list);
    }

    private void ask() {
      asks = true;
      vote.acquire(() -> asks = false).thenRun(() -> wins++);
    }

    private boolean holdsVotes() {
      return vote.heldUntil() > drifting.nanoTime();
    }

    private void checkLeases() {
      if (holdsVotes()) {
        leaseStarts.onLeading(vote, vote.leaseCut(), loop.nanoTime());
      }
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      if (unreachable.contains(to)) {
        return;
      }
      int fate = to.equals(id) ? 19 : chance.nextInt(20);
      if (fate >= 4) {
        deliver(to, topic, message, 300);
      }
      if (fate >= 2 && fate <= 4) {
        deliver(to, topic, message, 6_000);
      }
    }

    /** To whichever process has the address by then. */
    private void deliver(NodeLife to, String topic, byte[] message, int maxMillis) {
      sim.at(
          Duration.ofMillis(chance.nextInt(maxMillis)),
          () -> {
            Node target = nodes.get(addresses.get(to));
            target.loop.enter(() -> target.receivers.get(topic).received(id, message));
            if (nodes.values().stream().filter(Node::holdsVotes).count() > 1) {
              throw new AssertionError("promise 4: two nodes hold a majority");
            }
            target.checkLeases();
          });
    }

    @Override
    public void receive(String topic, Receiver next) {
      receivers.put(topic, next);
    }

    @Override
    public void stopReceiving(String topic) {}
  }
}
