package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.proto.Claim;
import io.ringdaemon.proto.Desc;
import io.ringdaemon.proto.InstanceDesc;
import io.ringdaemon.proto.LeaderRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Attacks on real daemons with the memory they have by default. After each of them the attacked one
 * is live, changes its ring, agrees with the other on a leader, and ends when it shall. Most
 * attacks are on the same pair, which bears what earlier ones left behind; floods have a pair of
 * their own.
 */
@Tag("slow")
class AttackIT {
  private static final Duration START = Duration.ofMinutes(3);
  private static final Duration RECOVERY = Duration.ofMinutes(3);
  private static final int MEBIBYTE = 1 << 20;

  @TempDir static Path sharedFolder;
  private static Cluster cluster;
  private static DaemonProcess attacked;

  @TempDir Path folder;

  @BeforeAll
  static void start() throws IOException {
    cluster =
        pair(
            sharedFolder,
            // nothing ever changes there
            "--set=rings.quiet.register=false",
            "--set=rings.quiet.leader_election.enabled=false");
    attacked = cluster.nodes.get(0);
  }

  private static Cluster pair(Path folder, String... options) throws IOException {
    Cluster pair = Cluster.of(2, folder, options);
    pair.settled(pair.nodes, START);
    return pair;
  }

  @AfterEach
  void recovers() throws Exception {
    recovers(cluster);
  }

  @AfterAll
  static void ends() throws InterruptedException {
    try {
      ends(attacked);
    } finally {
      cluster.close();
    }
  }

  private static void recovers(Cluster pair) throws Exception {
    DaemonProcess one = pair.nodes.get(0);
    DaemonProcess other = pair.nodes.get(1);
    pair.until(RECOVERY, "/live is 200", () -> one.status("/live") == 200);
    pair.until(RECOVERY, "a leader that both name", () -> Cluster.agreedLeader(pair.nodes) != null);
    for (boolean on : new boolean[] {true, false}) {
      one.readOnly("ring-2", on);
      pair.until(RECOVERY, "the other one shows it", () -> shows(other, on));
    }
  }

  private static void ends(DaemonProcess node) throws InterruptedException {
    node.terminate();
    assertThat(node.end()).as(node.tail()).isZero();
  }

  private static boolean shows(DaemonProcess node, boolean readOnly) throws InterruptedException {
    JsonNode instance = node.json("/api/v1/rings/default/instances/ring-2");
    return instance.path("readOnly").asBoolean(!readOnly) == readOnly;
  }

  /** Connections that send {@code bytes} and then wait; whoever is refused is left out. */
  private static List<Socket> connections(int count, int port, byte[] bytes) {
    List<Socket> open = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      try {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        open.add(socket);
        socket.getOutputStream().write(bytes);
      } catch (IOException refused) {
        // an answer too
      }
    }
    return open;
  }

  /** Closes the attacker's connections once the daemon has answered others while they were open. */
  private static void close(DaemonProcess attacked, Cluster cluster, List<Socket> sockets)
      throws IOException {
    for (int i = 0; i < 100; i++) { // by then it has read what the attackers sent before
      cluster.until(
          RECOVERY, "/live is 200 during the attack", () -> attacked.status("/live") == 200);
    }
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Test
  void thousandsOfTinyHeaders() throws Exception {
    StringBuilder head = new StringBuilder("POST /ring HTTP/1.1\r\nHost: 127.0.0.1\r\n");
    for (int i = 0; i < 7_000; i++) {
      head.append((char) ('a' + i % 26)).append(":\r\n");
    }
    head.append("Content-Length: 9\r\n\r\n");
    close(attacked, cluster, connections(250, attacked.httpPort, ascii(head.toString())));
  }

  /** They wait for a ring in which nothing ever changes, so that no answer frees their memory. */
  @Test
  void bodiesOfWaitingRequests() throws Exception {
    ByteArrayOutputStream request = new ByteArrayOutputStream();
    request.write(
        ascii(
            "GET /api/v1/rings/quiet?index=%s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n"
                .formatted(index(attacked, "quiet"), MEBIBYTE)));
    request.write(new byte[MEBIBYTE]);
    List<Socket> waiting = new ArrayList<>();
    boolean live = true;
    for (int i = 0; i < 250; i++) {
      // One by one while it is well: a daemon may refuse bodies that come all at once.
      live = live && attacked.status("/live") == 200;
      waiting.addAll(connections(1, attacked.httpPort, request.toByteArray()));
    }
    close(attacked, cluster, waiting);
  }

  private static String index(DaemonProcess node, String ring) throws InterruptedException {
    return node.ask(node.to("/api/v1/rings/" + ring))
        .flatMap(answer -> answer.headers().firstValue("X-Ring-Index"))
        .orElseThrow();
  }

  /** Only daemons with keys must decrypt what a stranger sends. */
  @Test
  void framesOfStrangersThatNeverEnd() throws Exception {
    Path keys = Files.writeString(folder.resolve("keys"), "MDEyMzQ1Njc4OWFiY2RlZg==\n");
    Files.setPosixFilePermissions(keys, PosixFilePermissions.fromString("rw-------"));
    try (Cluster pair = pair(folder, "--set=memberlist.encryption_keys_file=" + keys)) {
      DaemonProcess one = pair.nodes.get(0);
      byte[] frame =
          ByteBuffer.allocate(MEBIBYTE - 100).putInt(MEBIBYTE - 50).array(); // 46 are missing
      for (int round = 0; round < 3; round++) {
        List<Socket> strangers = connections(250, one.gossipPort, frame);
        assertThat(one.running()).isTrue();
        close(one, pair, strangers);
      }
      assertThat(pair.nodes).allMatch(DaemonProcess::running);
      recovers(pair);
      ends(one);
    }
  }

  /** Sends something as a member of the mesh, and waits until the attacked one has worked on it. */
  private static void asMember(Cluster pair, HostileMessages messages) throws Exception {
    DaemonProcess one = pair.nodes.get(0);
    try (HostileMember member = new HostileMember(one.gossipPort)) {
      pair.until(START, "the member is in", () -> member.sees(one));
      messages.send(member, one);
      // The loop answers later questions.
      one.readOnly("ring-2", true);
    }
  }

  /** The same on a pair of its own. */
  private void flood(HostileMessages messages) throws Exception {
    try (Cluster pair = pair(folder)) {
      asMember(pair, messages);
      recovers(pair);
      ends(pair.nodes.get(0));
    }
  }

  private interface HostileMessages {
    void send(HostileMember member, DaemonProcess attacked) throws Exception;
  }

  @Test
  void oneFrameThatExpandsToGigabytes() throws Exception {
    byte[] ring = ringWithTokens(15 * MEBIBYTE);
    asMember(
        cluster,
        (member, one) -> {
          for (int i = 0; i < 3; i++) {
            member.update(one, "collectors/default", "ringDesc", ring);
          }
        });
  }

  /** A ring of one instance with so many tokens of a byte each. */
  private static byte[] ringWithTokens(int tokens) throws IOException {
    ByteArrayOutputStream instance = new ByteArrayOutputStream(tokens + 100);
    instance.write(InstanceDesc.newBuilder().setTimestamp(now()).build().toByteArray());
    CodedOutputStream out = CodedOutputStream.newInstance(instance);
    out.writeTag(InstanceDesc.TOKENS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeByteArrayNoTag(new byte[tokens]);
    out.flush();
    ByteArrayOutputStream entry = new ByteArrayOutputStream(tokens + 100);
    out = CodedOutputStream.newInstance(entry);
    out.writeString(1, "bomb");
    out.writeByteArray(2, instance.toByteArray());
    out.flush();
    ByteArrayOutputStream ring = new ByteArrayOutputStream(tokens + 100);
    out = CodedOutputStream.newInstance(ring);
    out.writeByteArray(Desc.INGESTERS_FIELD_NUMBER, entry.toByteArray());
    out.flush();
    return ring.toByteArray();
  }

  private static long now() {
    return Instant.now().getEpochSecond();
  }

  @Test
  void anAbsurdEpochAlsoAfterARestart() throws Exception {
    asMember(
        cluster,
        (member, one) -> {
          long highestAccepted = now() + Duration.ofDays(1).toSeconds();
          for (long epoch : new long[] {1L << 53, 1L << 40, Long.MAX_VALUE, highestAccepted}) {
            Claim claim =
                Claim.newBuilder()
                    .setEpoch(epoch)
                    .setInstanceId("nobody")
                    .setSinceMillis(System.currentTimeMillis())
                    .build();
            LeaderRecord record = LeaderRecord.newBuilder().setClaim(claim).setFloor(epoch).build();
            member.update(one, "collectors/default/leader", "leaderRecord", record.toByteArray());
          }
        });
    for (DaemonProcess node : cluster.nodes) {
      node.terminate();
    }
    for (DaemonProcess node : cluster.nodes) {
      node.end();
    }
    for (DaemonProcess node : cluster.nodes) {
      node.start();
    }
    cluster.settled(cluster.nodes, START);
  }

  @Test
  void aFloodOfInstances() throws Exception {
    flood((member, one) -> {
      for (int frame = 0; frame < 10; frame++) {
        member.update(one, "collectors/default", "ringDesc", instances(frame, 10_000, 1));
      }
    });
  }

  @Test
  void aFloodOfRings() throws Exception {
    byte[] ring = instances(0, 5_000, 8);
    flood((member, one) -> {
      for (int i = 0; i < 100; i++) {
        member.update(one, "collectors/flood-" + i, "ringDesc", ring);
      }
    });
  }

  private static byte[] instances(int group, int count, int tokens) {
    Desc.Builder ring = Desc.newBuilder();
    for (int i = 0; i < count; i++) {
      InstanceDesc.Builder instance = InstanceDesc.newBuilder().setTimestamp(now());
      for (int token = 0; token < tokens; token++) {
        instance.addTokens((group * count + i) * tokens + token);
      }
      ring.putIngesters("flood-" + group + "-" + i, instance.build());
    }
    return ring.build().toByteArray();
  }

  /** Each client waits for the change, then asks ten times for an answer that it needn't read. */
  @Test
  void manyPollsOnOneChange() throws Exception {
    asMember(
        cluster,
        (member, one) -> {
          member.update(one, "collectors/default", "ringDesc", instances(0, 500, 128));
          cluster.until( // a member that leaves earlier may not have sent them all
              RECOVERY,
              "the instances are there",
              () -> one.status("/api/v1/rings/default/instances/flood-0-0") == 200);
        });
    String poll =
        " /api/v1/rings/default?tokens=true&index=%s HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"
            .formatted(index(attacked, "default"));
    String requests = "GET" + poll + ("HEAD" + poll).repeat(10);
    List<Socket> polls = connections(1_500, attacked.httpPort, ascii(requests));
    attacked.readOnly("ring-2", false);
    close(attacked, cluster, polls);
  }
}
