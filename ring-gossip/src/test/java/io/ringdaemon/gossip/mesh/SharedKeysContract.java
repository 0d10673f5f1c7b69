package io.ringdaemon.gossip.mesh;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.peers.MeshConfig.Security;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import io.ringdaemon.gossip.mesh.security.Protection;
import io.ringdaemon.gossip.mesh.security.SharedKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What every mesh promises with shared keys, over real sockets. */
@Tag("slow")
public abstract class SharedKeysContract {
  protected static final Duration SOON = Duration.ofMinutes(1);
  private static final SecureRandom CHANCE = new SecureRandom();

  @TempDir protected Path files;
  private final RealNode.Engine engine;
  private final List<RealNode> started = new ArrayList<>();

  protected SharedKeysContract(RealNode.Engine engine) {
    this.engine = engine;
  }

  @AfterEach
  void end() {
    started.forEach(RealNode::close);
  }

  @Test
  void nodesWithKeysMeetAndSpeak() throws Exception {
    Protection keys = write("keys", KeyRing.generate(256, CHANCE));
    assertTheyMeet(start("a", keys), "127.0.0.1");
  }

  protected final void assertTheyMeet(RealNode a, String host) {
    Protection same = a.protection;
    RealNode b = start("b", host, same, a.address());
    RealNode c = start("c", host, same, a.address());
    assertAllSeeAll(List.of(a, b, c));
    b.deliver(c, "hello");
    b.deliver(c, "x".repeat(900_000));
    for (RealNode node : List.of(a, b, c)) {
      awaitNoProblems(node);
    }
  }

  /** A call that timed out during a stall is a problem until a later one succeeds. */
  protected static void awaitNoProblems(RealNode node) {
    RealNode.await("solved: " + said(node), SOON, () -> node.mesh.problems().isEmpty());
  }

  private static void assertAllSeeAll(List<RealNode> nodes) {
    RealNode.await(
        "all see all",
        SOON,
        () -> nodes.stream().allMatch(node -> node.in(PeerState.ALIVE).size() == nodes.size() - 1));
  }

  @Test
  void aKeyIsReplacedWhileTheClusterRuns() throws Exception {
    String old = KeyRing.generate(256, CHANCE);
    String fresh = KeyRing.generate(128, CHANCE);
    RealNode a = start("a", write("a", old));
    RealNode b = start("b", write("b", old), a.address());
    RealNode c = start("c", write("c", old), a.address());
    List<RealNode> all = List.of(a, b, c);
    assertAllSeeAll(all);
    for (String keys : List.of(old + "\n" + fresh, fresh + "\n" + old, fresh)) {
      for (RealNode node : all) {
        secure(node, write(node.name(), keys));
        assertItSpeaksWith(all, node);
      }
    }
    RealNode late = start("late", write("late", old), a.address());
    RealNode.await("it is refused", SOON, () -> !late.mesh.problems().isEmpty());
    says(a, "encrypts with a key that is not in memberlist.encryption_keys_file");
    assertThat(late.in(PeerState.ALIVE)).isEmpty();
    a.awaitAlive("b", "c");
    assertThat(a.dropped("key")).isPositive();
    secure(late, write("late", fresh));
    late.mesh.join(List.of(b.address()));
    assertAllSeeAll(List.of(a, b, c, late));
  }

  /** As docs/security.md says. */
  @Test
  void theLabelIsChangedWhileTheClusterRuns() throws Exception {
    RealNode a = start("a", write("keys", KeyRing.generate(256, CHANCE)));
    RealNode b = start("b", a.protection, a.address());
    List<RealNode> all = List.of(a, b);
    assertAllSeeAll(all);
    for (String step : List.of(" any", "new any", "new only")) {
      String[] label = step.split(" ", -1);
      for (RealNode node : all) {
        secure(node, label[0], new Security(label[1].equals("any"), a.protection));
        assertItSpeaksWith(all, node);
        assertAllSeeAll(all);
      }
    }
  }

  private static void assertItSpeaksWith(List<RealNode> all, RealNode node) {
    for (RealNode other : all) {
      if (other != node) {
        awaitAnswer(node, other);
        awaitAnswer(other, node);
      }
    }
  }

  /** Connections are made anew after a change of keys, and a busy machine may lose packets. */
  protected static void awaitAnswer(RealNode from, RealNode to) {
    RealNode.await(to.name() + " answers " + from.name(), SOON, () -> MeshContract.probe(from, to));
  }

  @Test
  void nodesWithAndWithoutKeysDoNotMixAndTheOneThatIsCalledSaysWhy() throws Exception {
    RealNode a = start("a", write("keys", KeyRing.generate(256, CHANCE)));
    RealNode plain = start("plain", new Protection.None(), a.address());
    says(a, "no connection with 127.0.0.1: calls without encryption");
    assertStrangers(a, plain, "plaintext");
    RealNode b = start("b", a.protection, plain.address());
    says(plain, "calls encrypted with shared keys, here there are none");
    assertStrangers(plain, b, "encrypted");
  }

  private Protection write(String name, String keys) throws IOException {
    return new SharedKeys(Files.writeString(files.resolve(name + ".keys"), keys));
  }

  protected static void secure(RealNode node, Protection protection) throws Exception {
    secure(node, "", new Security(false, protection));
  }

  private static void secure(RealNode node, String label, Security security) throws Exception {
    node.mesh.secure(label, security).toCompletableFuture().get(1, TimeUnit.MINUTES);
  }

  protected final RealNode start(String name, Protection protection, String... seeds) {
    return start(name, "127.0.0.1", protection, seeds);
  }

  protected final RealNode start(String name, String host, Protection protection, String... seeds) {
    RealNode node =
        new RealNode(
            engine,
            TestMeshConfig.of(name, System.nanoTime() / 1_000, host, 0)
                .withSeeds(List.of(seeds))
                .withPingInterval(RealNode.SLOW_PINGS)
                .withSecurity(new Security(false, protection)));
    started.add(node);
    return node.start();
  }

  protected static void says(RealNode node, String... words) {
    try {
      RealNode.await(
          "it says why", SOON, () -> List.of(words).stream().allMatch(said(node)::contains));
    } catch (AssertionError never) {
      throw new AssertionError("expected " + List.of(words) + ", it says " + said(node), never);
    }
  }

  private static String said(RealNode node) {
    return String.join("\n", node.mesh.problems().stream().map(MeshProblem::text).toList());
  }

  /** {@code reason} is what the node that was called counted. */
  protected static void assertStrangers(RealNode called, RealNode caller, String reason) {
    assertThat(called.in(PeerState.ALIVE)).doesNotContain(caller.name());
    assertThat(caller.in(PeerState.ALIVE)).doesNotContain(called.name());
    called.awaitDropped(reason);
  }
}
