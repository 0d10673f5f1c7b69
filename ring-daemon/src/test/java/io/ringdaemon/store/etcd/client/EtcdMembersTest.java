package io.ringdaemon.store.etcd.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.Lease;
import io.etcd.jetcd.cluster.Member;
import io.ringdaemon.store.Backend;
import io.ringdaemon.store.RealClient;
import io.ringdaemon.store.Stored;
import io.ringdaemon.store.TcpProxy;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.store.etcd.EtcdConfig;
import io.ringdaemon.store.etcd.EtcdMajority;
import io.ringdaemon.store.etcd.EtcdServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three real members, of which one hangs. Requests have no time limit that could help, and nothing
 * here repeats them, so they succeed only if the client leaves that member.
 */
@Tag("slow")
class EtcdMembersTest {
  private static final Duration NEVER = Duration.ofMinutes(10);
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final List<EtcdServer> MEMBERS = new ArrayList<>();

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    EtcdServer.startThree(folder, MEMBERS);
  }

  @AfterAll
  static void stop() {
    MEMBERS.forEach(EtcdServer::close);
  }

  private static EtcdBackend backend() {
    List<String> endpoints = MEMBERS.stream().map(EtcdServer::endpoint).toList();
    return new EtcdBackend(
        new EtcdConfig(endpoints, NEVER, NEVER, "", "", Optional.empty()), new ClusterTrust());
  }

  /** Freezes the member in use, as a follower: an election would fail requests by itself. */
  private static EtcdServer freezeMemberOf(EtcdBackend backend) throws Exception {
    EtcdServer used =
        MEMBERS.stream()
            .filter(it -> it.endpoint().equals(backend.address().endpoint()))
            .findAny()
            .orElseThrow();
    used.stopLeading(MEMBERS);
    used.pause();
    return used;
  }

  /** All members are on loopback, so their peer URLs are changed to tell them apart. */
  @Test
  void theCensusFindsTheMembersOnThisHostAndThoseThatAreDown() throws Exception {
    EtcdServer last = MEMBERS.get(2);
    last.stopLeading(MEMBERS);
    var config =
        new EtcdConfig(List.of(MEMBERS.get(0).endpoint()), LONG, LONG, "", "", Optional.empty());
    try (EtcdBackend backend = new EtcdBackend(config, new ClusterTrust())) {
      assertThat(backend.majority())
          .succeedsWithin(LONG)
          .isEqualTo(new EtcdMajority(3, List.of("a", "b", "c"), List.of()));
      List<Member> apart =
          backend.client().getClusterClient().listMember().join().getMembers().stream()
              .map(it -> it.getName().equals("a") ? it : elsewhere(it))
              .toList();
      Supplier<EtcdMajority> census = () -> EtcdCensus.of(apart, config, backend.address());
      RealClient.until("all run", () -> census.get().left() == 2);
      last.pause();
      try {
        RealClient.until("one hangs", () -> census.get().down().equals(List.of("c")));
        assertThat(census.get().left()).isLessThan(census.get().needed());
      } finally {
        last.resume();
      }
      RealClient.until("it is back", () -> census.get().left() == 2);
    }
  }

  private static Member elsewhere(Member member) {
    return new Member(
        io.etcd.jetcd.api.Member.newBuilder()
            .setID(member.getId())
            .setName(member.getName())
            .addPeerURLs("http://192.0.2.1:2380")
            .build());
  }

  @Test
  void theFirstWriteAvoidsAMemberThatHangsAtTheStart() throws Exception {
    try (EtcdBackend backend = backend()) {
      EtcdServer frozen = freezeMemberOf(backend);
      try {
        assertThat(backend.write("first", new byte[1], 0)).succeedsWithin(LONG);
      } finally {
        frozen.resume();
      }
    }
  }

  @Test
  void readsGrantsAndRenewalsThatMeetAHangingMemberAreAnsweredByAnother() throws Exception {
    try (EtcdBackend backend = backend()) {
      Lease leases = backend.client().getLeaseClient();
      long lease = leases.grant(600).join().getID();
      EtcdServer frozen = freezeMemberOf(backend);
      try {
        var all =
            CompletableFuture.allOf(
                backend.read("a").toCompletableFuture(),
                leases.keepAliveOnce(lease),
                leases.grant(5));
        assertThat(all).succeedsWithin(LONG);
        assertThat(backend.write("later", new byte[1], 0)).succeedsWithin(LONG);
      } finally {
        frozen.resume();
      }
    }
  }

  @Test
  void aWatchOfAHangingMemberEndsAlthoughNoRequestIsSent() throws Exception {
    try (EtcdBackend backend = backend()) {
      CompletableFuture<Throwable> ended = watch(backend);
      EtcdServer frozen = freezeMemberOf(backend);
      try {
        assertThat(ended).succeedsWithin(LONG);
      } finally {
        frozen.resume();
      }
    }
  }

  @Test
  void behindABalancerANewConnectionLeavesAHangingMember() throws Exception {
    EtcdServer first = MEMBERS.get(0);
    first.stopLeading(MEMBERS);
    try (TcpProxy balancer = new TcpProxy(first.port());
        var backend =
            new EtcdBackend(
                new EtcdConfig(
                    List.of("127.0.0.1:" + balancer.port()),
                    NEVER,
                    NEVER,
                    "",
                    "",
                    Optional.empty()),
                new ClusterTrust())) {
      CompletableFuture<Throwable> ended = watch(backend);
      first.pause();
      balancer.redirect(MEMBERS.get(1).port());
      try {
        assertThat(ended).succeedsWithin(LONG);
        assertThat(backend.write("balanced", new byte[1], 0)).succeedsWithin(LONG);
      } finally {
        first.resume();
      }
    }
  }

  /** Completes when the watch of a key that never changes has ended. */
  private static CompletableFuture<Throwable> watch(EtcdBackend backend) {
    long asOf = backend.read("quiet").toCompletableFuture().join().asOf();
    CompletableFuture<Throwable> ended = new CompletableFuture<>();
    backend.follow(
        "quiet",
        asOf,
        new Backend.Follower<>() {
          @Override
          public void changed(Stored state) {}

          @Override
          public void failed(Throwable failure) {
            ended.complete(failure);
          }
        });
    return ended;
  }
}
