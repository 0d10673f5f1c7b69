package io.ringdaemon.daemon.etcd;

import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/** The warnings about an etcd that isn't the store. */
final class EtcdFindings {
  private static final String REFUSES =
      "This daemon refuses its answers, so it can't lead or write.";

  private EtcdFindings() {}

  private static Finding foreign(Finding.Level level, String what, String effect, String action) {
    String tag = level == Finding.Level.ALARM ? "two etcds" : "another etcd";
    return new Finding(ProblemCode.STORE_FOREIGN, level, tag, what, effect, action);
  }

  /** Names no revision, because the text would change all the time. */
  private static String listed(ClusterTrust trust) {
    long own = trust.ids().own();
    Map<String, ClusterTrust.Header> strangers = trust.strangers();
    String each =
        strangers.entrySet().stream()
            .map(it ->
                "%s has the cluster ID %s%s"
                    .formatted(
                        it.getKey(),
                        ClusterTrust.text(it.getValue().cluster()),
                        it.getValue().cluster() == own
                            ? " of the store, but lacks its latest changes"
                            : ""))
            .collect(Collectors.joining(", "));
    return own == ClusterTrust.NONE
            || strangers.values().stream().allMatch(it -> it.cluster() == own)
        ? each
        : each + ", but the store has " + ClusterTrust.text(own);
  }

  static Finding strangers(ClusterTrust trust) {
    return foreign(
        Finding.Level.WARNING,
        trust.ids().own() == ClusterTrust.NONE
            ? "The endpoints of etcd belong to different clusters: %s.".formatted(listed(trust))
            : "An endpoint of etcd belongs to another cluster: %s.".formatted(listed(trust)),
        "This daemon refuses its answers. A member that has lost its disk may have started a cluster of its own.",
        "Add that member to the right cluster again, or correct the endpoints. If it is the right one, stop the others and run \"ring-daemon accept-etcd ID\".");
  }

  static Finding usedByPeers(ClusterTrust trust, List<String> peers) {
    return replaced(trust, "The old cluster still answers %s.".formatted(Wording.names(peers)));
  }

  static Finding waiting(ClusterTrust trust, List<String> unknownPeers) {
    String outlook =
        trust.successor().equals(OptionalLong.of(trust.ids().own()))
            ? "This counts as a restore after a minute, if this daemon reaches most others."
            : "The new ID is accepted when the old cluster has been silent for a minute on every host.";
    String unknown =
        unknownPeers.isEmpty()
            ? ""
            : " It couldn't be compared with %s: no answer.".formatted(Wording.names(unknownPeers));
    return replaced(trust, outlook + unknown);
  }

  private static Finding replaced(ClusterTrust trust, String outlook) {
    return foreign(
        Finding.Level.WARNING,
        "Only another cluster of etcd answers: %s. %s".formatted(listed(trust), outlook),
        REFUSES,
        "If you have restored or replaced etcd, and no daemon uses the old cluster, run \"ring-daemon accept-etcd %s\". Otherwise repair that endpoint."
            .formatted(ClusterTrust.text(trust.successor().orElse(ClusterTrust.NONE))));
  }

  /** Empty unless the daemon refuses its own etcd, because another one has the same rings. */
  static Optional<Finding> ofTwoClusters(ClusterTrust trust) {
    String own = ClusterTrust.text(trust.ids().own());
    Optional<String> outdated = trust.outdated();
    if (outdated.isPresent()) {
      return Optional.of(
          foreign(
              Finding.Level.ALARM,
              "This daemon still uses the old etcd: %s.".formatted(outdated.get()),
              REFUSES,
              "Give it the new endpoints, and restart it. If its etcd is the right one, run \"ring-daemon accept-etcd %s\"."
                  .formatted(own)));
    }
    return Optional.of(
            foreign(
                Finding.Level.ALARM,
                "This daemon has accepted the cluster %s of etcd, but the former cluster %s answers again, here or at a peer."
                    .formatted(own, ClusterTrust.text(trust.ids().former())),
                "Each could have a leader, so this daemon doesn't lead or write.",
                "Let all daemons use one cluster, and wait a minute. Or run \"ring-daemon accept-etcd ID\" with the right one on every host."))
        .filter(any -> trust.isInConflict());
  }

  static Finding leftBehind(List<String> peers) {
    return foreign(
            Finding.Level.WARNING,
            "The rings have moved to another etcd, but these daemons still use the old one: %s."
                .formatted(Wording.names(peers)),
            "They don't lead or write.",
            "Give them the new endpoints, and restart them.")
        .about(peers);
  }
}
