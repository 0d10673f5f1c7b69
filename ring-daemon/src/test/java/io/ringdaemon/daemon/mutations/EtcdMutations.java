package io.ringdaemon.daemon.mutations;

import io.ringdaemon.gossip.sim.Mutation;
import java.util.List;

/** Faults in the guards around etcd, each with the test that must fail. */
final class EtcdMutations {
  private static final String MAIN = "ring-daemon/src/main/java/io/ringdaemon/";
  private static final String CLIENT = MAIN + "store/etcd/client/";
  private static final String TRUST = MAIN + "store/etcd/ClusterTrust.java";
  private static final String RULE = MAIN + "daemon/etcd/HistoryRule.java";
  private static final String GUARD = MAIN + "daemon/etcd/EtcdGuard.java";
  private static final String RULE_TEST = "daemon.etcd.HistoryRuleTest";
  private static final String TRUST_TEST = "store.etcd.ClusterTrustTest";
  private static final String CLUSTERS_TEST = "daemon.etcd.EtcdClustersTest";
  private static final String LOGIN_TEST = "store.etcd.client.EtcdLoginTest";

  static final List<Mutation> ALL =
      List.of(
          new Mutation(
              "etcd: the first ID is that of the first answer",
              TRUST,
              ".filter(most -> 2 * most.getValue() > voters)",
              "",
              TRUST_TEST),
          new Mutation(
              "etcd: a hanging endpoint delays the first ID for ever",
              TRUST,
              "allTried || hasWaited",
              "allTried",
              TRUST_TEST),
          new Mutation(
              "etcd: another ID is believed",
              TRUST,
              "cluster == NONE || cluster == ids.own",
              "true",
              TRUST_TEST),
          new Mutation(
              "etcd: an answer without an ID is refused",
              TRUST,
              "cluster == NONE || cluster == ids.own",
              "cluster == ids.own",
              TRUST_TEST),
          new Mutation(
              "etcd: a new ID is accepted at once",
              GUARD,
              "trust.silence().compareTo(ClusterTrust.SILENCE) >= 0",
              "true",
              CLUSTERS_TEST),
          new Mutation(
              "etcd: an endpoint with the old history is no reason to refuse",
              RULE,
              "now.endpoints == Endpoints.OLD_HISTORY",
              "false",
              RULE_TEST),
          new Mutation(
              "etcd: a move needs no word of the peers",
              RULE,
              "Endpoints.REPLACED && now.peers == Peers.AGREE",
              "Endpoints.REPLACED",
              RULE_TEST),
          new Mutation(
              "etcd: a peer that disagrees is ignored",
              RULE,
              "now.peers == Peers.DISAGREE",
              "false",
              RULE_TEST),
          new Mutation(
              "etcd: a restore needs no word of the peers",
              RULE,
              "Endpoints.ALL_BEHIND && now.peers == Peers.AGREE",
              "Endpoints.ALL_BEHIND",
              RULE_TEST),
          new Mutation(
              "etcd: a minority accepts the old ID",
              RULE,
              "hasWaited && reachesMost",
              "hasWaited",
              RULE_TEST),
          new Mutation(
              "etcd: another ID needs no silence",
              RULE,
              "now.isSilentEverywhere ?",
              "true ?",
              RULE_TEST),
          new Mutation(
              "etcd: an equal ID proves the history",
              TRUST,
              "new Sighting(header, isBehind)",
              "new Sighting(header, false)",
              TRUST_TEST),
          new Mutation(
              "etcd: a lost peer has agreed",
              GUARD,
              ".filter(Report::hasDisagreed)",
              ".filter(any -> false)",
              CLUSTERS_TEST),
          new Mutation(
              "etcd: a peer that disagrees doesn't restart the wait",
              GUARD,
              "disagreeing(others).isEmpty() ? waited.plus(step) : Duration.ZERO",
              "waited.plus(step)",
              CLUSTERS_TEST),
          new Mutation(
              "etcd: a renewal counts as a sign of life",
              TRUST,
              "if (header.revision == 0) {",
              "confirmedAnywhere.put(header.cluster, now); if (header.revision == 0) {",
              TRUST_TEST),
          new Mutation(
              "etcd: a restart shortens the wait",
              TRUST,
              "Math.min(now - startedAt,",
              "Math.max(now - startedAt,",
              TRUST_TEST),
          new Mutation(
              "etcd: a new ID is accepted while the endpoints differ",
              TRUST,
              "answersByCluster().size() == 1",
              "!sightings.isEmpty()",
              TRUST_TEST),
          new Mutation(
              "etcd: the former cluster is no conflict",
              TRUST,
              "if (isInConflict()) {",
              "if (false) {",
              TRUST_TEST),
          new Mutation(
              "etcd: an old answer of the former cluster is a conflict",
              TRUST,
              "at - acceptedAt > 0 &&",
              "",
              TRUST_TEST),
          new Mutation(
              "etcd: a mistyped ID is accepted",
              TRUST,
              "!answersByCluster().containsKey(cluster)",
              "false",
              TRUST_TEST),
          new Mutation(
              "etcd: the operator's choice between two clusters doesn't last",
              TRUST,
              "isRunning ? NONE : other",
              "other",
              TRUST_TEST),
          new Mutation(
              "etcd: a silent peer has agreed",
              GUARD,
              "silent(others).isEmpty() &&",
              "",
              CLUSTERS_TEST),
          new Mutation(
              "etcd: nobody asks about the former cluster",
              MAIN + "daemon/etcd/ClusterQuestions.java",
              "ids.former() != ClusterTrust.NONE",
              "false",
              CLUSTERS_TEST),
          new Mutation(
              "etcd: a peer's answer isn't noted",
              MAIN + "daemon/etcd/ClusterQuestions.java",
              "if (millis >= 0) {",
              "if (false) {",
              CLUSTERS_TEST),
          new Mutation(
              "etcd: saved peers aren't waited for",
              GUARD,
              "trust.silenceOf(trust.ids().own()).isEmpty() ?",
              "false ?",
              CLUSTERS_TEST),
          new Mutation(
              "etcd: saved IDs aren't read",
              MAIN + "daemon/etcd/EtcdClusters.java",
              "lines.contains(labelLine)",
              "false",
              "daemon.assembly.ReleasedTablesTest#theSavedIdOfEtcdStillKeepsAnotherClusterOut"),
          new Mutation(
              "etcd: a refused member gets requests",
              CLIENT + "EtcdCall.java",
              "if (refusal.isPresent()) {",
              "if (false) {",
              "store.etcd.client.EtcdEndpointsTest#theOnlyEndpointIsRefusedUntilItsIdIsAccepted"),
          new Mutation(
              "etcd: an unknown member gets the first request",
              CLIENT + "EtcdMembers.java",
              "|| !current.hasAnswered())) {",
              ")) {",
              "store.etcd.client.EtcdEndpointsTest#theOnlyEndpointIsRefusedUntilItsIdIsAccepted"),
          new Mutation(
              "etcd: the answer of another history is believed",
              CLIENT + "EtcdCall.java",
              ".map(why -> refused(member, why))",
              ".map(why -> Status.OK)",
              "store.etcd.client.EtcdEndpointsTest#anAnswerBehindWhatAPeerHasReadIsRefused"),
          new Mutation(
              "etcd: a member with accounts is never identified",
              CLIENT + "EtcdMember.java",
              "new Identification(local -> check.accept(local, checked)).start(options);",
              "done.accept(Optional.of(NO_HEADER));",
              "store.etcd.client.EtcdEndpointsTest#aMemberOfAnotherClusterIsNamedAndGetsNoWrite"),
          new Mutation(
              "etcd: a follower's own revision counts as linearizable",
              CLIENT + "EtcdMembers.java",
              "looksBehind ? new Header(local.cluster(), 0) : local",
              "local",
              LOGIN_TEST + "#aFollowerThatLagsBehindABalancerIsNoOtherHistory"),
          new Mutation(
              "etcd: a token outlasts a restart of its member",
              CLIENT + "EtcdLogin.java",
              "members.mayHaveRestartedSince(givenAt)",
              "false",
              LOGIN_TEST + "#noRequestIsHeldAfterARestoreThatKeepsTheRevision"),
          new Mutation(
              "etcd: a watch stays at a member that hangs",
              CLIENT + "EtcdMembers.java",
              "if (left > 0) {",
              "if (left > 0 || hasChoice()) {",
              "store.etcd.client.EtcdMembersTest#aWatchOfAHangingMemberEndsAlthoughNoRequestIsSent"),
          new Mutation(
              "etcd: a renewal of another term extends the lock",
              CLIENT + "EtcdLock.java",
              "renewalTerm != 0 &&",
              "false &&",
              "store.etcd.client.EtcdLeaseTest"),
          new Mutation(
              "etcd: a lease counts from its answer",
              CLIENT + "EtcdLock.java",
              "extendFrom(renewedAt);",
              "extendFrom(world.nanoTime());",
              "store.etcd.client.EtcdLeaseTest"),
          new Mutation(
              "etcd: a lower revision is no restore",
              MAIN + "store/Checkpoint.java",
              "keyRevision < revision",
              "false",
              "store.CheckpointTest"),
          new Mutation(
              "etcd: an older entry is no restore",
              MAIN + "store/Checkpoint.java",
              "return known != null",
              "return known != null && timestamp < 0",
              "store.CheckpointTest"));

  private EtcdMutations() {}
}
