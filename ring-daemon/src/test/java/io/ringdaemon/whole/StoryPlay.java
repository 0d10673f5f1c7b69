package io.ringdaemon.whole;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import io.ringdaemon.web.ProblemCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Plays a {@link Story}: the troubles begin, each daemon is restarted in turn, and the troubles
 * end. It notes the first breach of each rule of docs/dev/reference/elections.md.
 */
final class StoryPlay {
  enum Rule {
    WORK_GOES_ON,
    ONE_LEADS,
    THE_LEAD_STAYS,
    THE_TRUTH_IS_TOLD,
    IT_HEALS
  }

  private static final Duration LOOK = ofMillis(100);
  private static final Duration MAX_REST = ofSeconds(30);
  private static final Duration MAX_OVERLAP = ofSeconds(10);

  /** A leader that stalls doesn't say that it leads for so long. That doesn't end its lead. */
  private static final Duration MAX_LAPSE = ofSeconds(2);

  /** A host has led from {@code since} to {@code until}, in elapsed time. */
  private record Lead(long since, long until) {}

  private final Story story;
  private final WholeCluster cluster;
  private final Workload work;
  private final Troubles troubles;
  private final Map<Rule, String> breaches = new EnumMap<>(Rule.class);
  private final Map<SimHost, Lead> leads = new HashMap<>();
  private String phase = "";
  private long lastEvent;

  private StoryPlay(Story story, WholeCluster cluster) {
    this.story = story;
    this.cluster = cluster;
    this.work = Workload.start(cluster);
    this.troubles = new Troubles(work);
  }

  /** Returns the rules that were broken, and how. */
  static Map<Rule, String> play(Story story) {
    try (WholeCluster cluster = new WholeCluster(story.seed(), story.layout())) {
      StoryPlay play = new StoryPlay(story, cluster);
      play.run();
      return play.breaches;
    }
  }

  private void run() {
    work.allowSplit();
    cluster.runFor(cluster.between(15_000, 30_000));
    SimHost leader = cluster.leader();
    List<SimHost> hosts =
        Stream.concat(Stream.of(leader), cluster.others(leader).stream()).toList();
    look();
    for (SimHost host : shuffled()) {
      onEvent("as the troubles begin");
      troubles.begin(host, story.troubles().get(hosts.indexOf(host)));
      pass(cluster.between(0, 20_000));
    }
    holdStill();
    cluster.hosts.forEach(this::checkReportOf);
    for (SimHost host : shuffled()) {
      if (host.runs()) {
        restart(host);
      }
    }
    holdStill();
    cluster.hosts.forEach(this::checkReportOf);
    repair();
  }

  private List<SimHost> shuffled() {
    List<SimHost> hosts = new ArrayList<>(cluster.hosts);
    Collections.shuffle(hosts, new Random(cluster.chance.nextLong()));
    return hosts;
  }

  private void restart(SimHost host) {
    onEvent("during the restart of " + host);
    host.stopForRestart();
    cluster.runFor(cluster.between(1_000, 3_000));
    onEvent("after the restart of " + host);
    troubles.start(host);
    pass(cluster.between(5_000, 45_000));
  }

  private void repair() {
    onEvent("after the repair");
    shuffled().forEach(troubles::end);
    if (story.hasMostClocksAhead() && story.hasVoters()) {
      return; // votes from the future need an operator
    }
    if (story.hasMostClocksAhead()) {
      // The epochs from the future are dropped only after a while.
      for (int i = 0; i < 3; i++) {
        cluster.runFor(ofSeconds(20));
        onEvent("a minute after the repair");
      }
    }
    pass(ofSeconds(30));
    if (cluster.leaders().size() != 1) {
      breach(Rule.IT_HEALS, "the leaders are " + cluster.leaders());
    }
    holdStill();
    if (story.hasMostClocksAhead()) {
      return; // the warning about those epochs stays
    }
    while (!cluster.isHealthy() && sinceEvent().toMinutes() < 15) {
      pass(ofSeconds(10));
    }
    if (!cluster.isHealthy()) {
      breach(Rule.IT_HEALS, "problems remain: " + reports());
    }
  }

  /** Waits until a minute has passed since the last event, and then counts the lead's moves. */
  private void holdStill() {
    pass(ofMinutes(1).minus(sinceEvent()));
    int before = work.leaderships();
    pass(story.isLong() ? ofMinutes(10) : ofSeconds(45));
    if (work.leaderships() - before > 1 && !story.needsStallingVoter()) {
      breach(Rule.THE_LEAD_STAYS, "it has moved %d times".formatted(work.leaderships() - before));
    }
  }

  /** Meanwhile it asks each daemon for its problems, every few seconds. */
  private void pass(Duration time) {
    long end = now() + time.toNanos();
    while (now() < end) {
      cluster.runFor(Duration.ofNanos(Math.min(end - now(), ofSeconds(7).toNanos())));
      cluster.hosts.forEach(this::checkKnowsOfLeader);
    }
  }

  private void look() {
    long now = now();
    for (SimHost host : cluster.leaders()) {
      leads.put(host, new Lead(ledFor(host).isZero() ? now : leads.get(host).since, now));
    }
    for (SimHost one : cluster.leaders()) {
      for (SimHost other : cluster.others(one)) {
        if (other.leadsIn() > 0
            && troubles.canTalk(one, other)
            && hasLongLed(one)
            && hasLongLed(other)) {
          breach(Rule.ONE_LEADS, "%s and %s lead".formatted(one, other));
        }
      }
    }
    Duration maxRest = maxRest();
    if (sinceEvent().compareTo(maxRest) > 0
        && mustWork()
        && work.ledger.resting(maxRest).contains(ServiceModel.WORK)) {
      breach(Rule.WORK_GOES_ON, "the service rests; the leaders are " + cluster.leaders());
    }
    if (sinceEvent().compareTo(MAX_REST) > 0 && mustLead() && !hasLedWithin(MAX_REST)) {
      breach(Rule.WORK_GOES_ON, "nobody leads");
    }
    cluster.time.after(LOOK, this::look);
  }

  /** A host whose check fails runs a service, but doesn't lead. */
  private boolean mustLead() {
    return mustWork()
        && cluster.hosts.stream()
            .filter(SimHost::runs)
            .map(troubles::of)
            .anyMatch(it -> it.canWork && it != Trouble.FAILING_CHECK);
  }

  private boolean hasLedWithin(Duration time) {
    return leads.values().stream().anyMatch(it -> now() - it.until <= time.toNanos());
  }

  /** Zero if it doesn't lead. */
  private Duration ledFor(SimHost host) {
    Lead lead = leads.get(host);
    return lead == null || now() - lead.until > MAX_LAPSE.toNanos()
        ? Duration.ZERO
        : Duration.ofNanos(now() - lead.since + 1);
  }

  private boolean hasLongLed(SimHost host) {
    return ledFor(host).compareTo(MAX_OVERLAP) > 0 && sinceEvent().compareTo(MAX_OVERLAP) > 0;
  }

  /** A leader counts only the time in which it runs against a lease, and that wait must stay. */
  private Duration maxRest() {
    boolean onlyStallersWork =
        cluster.hosts.stream()
            .filter(SimHost::runs)
            .map(troubles::of)
            .allMatch(
                it -> !it.canWork || it == Trouble.STALLS_OFTEN || it == Trouble.FAILING_CHECK);
    return onlyStallersWork && story.troubles().contains(Trouble.STALLS_OFTEN)
        ? MAX_REST.multipliedBy(5)
        : MAX_REST;
  }

  private boolean mustWork() {
    Stream<Trouble> ofRunning = cluster.hosts.stream().filter(SimHost::runs).map(troubles::of);
    return story.hasVoters()
        ? cluster.hosts.stream()
                .limit(3)
                .filter(it -> it.runs() && troubles.of(it) == Trouble.WELL)
                .count()
            >= 2
        : ofRunning.anyMatch(it -> it.canWork);
  }

  private void checkKnowsOfLeader(SimHost host) {
    for (JsonNode problem : host.problems()) {
      if (problem.path("what").asString().startsWith("No leader")
          && cluster.leaders().stream()
              .anyMatch(it -> it != host && hasLongLed(it) && troubles.canTalk(host, it))) {
        breach(
            Rule.THE_TRUTH_IS_TOLD,
            "%s leads, but %s says: %s".formatted(cluster.leaders(), host, problem.path("what")));
      }
    }
  }

  /** The host itself may report its trouble, or another one that names it. */
  private void checkReportOf(SimHost host) {
    Trouble trouble = troubles.seenAs(host);
    List<String> codes = trouble.codes().stream().map(ProblemCode::word).toList();
    boolean looksRight = trouble == Trouble.CLOCK_AHEAD && story.hasMostClocksAhead();
    // A host that is down for ten minutes is forgotten.
    boolean mayBeForgotten = trouble == Trouble.DEAD && story.isLong();
    boolean isSilent =
        !codes.isEmpty()
            && !looksRight
            && !mayBeForgotten
            && cluster.hosts.stream().anyMatch(it -> troubles.seenAs(it) != Trouble.DEAD);
    for (SimHost reporter : cluster.hosts) {
      for (JsonNode problem : reporter.get("/api/v1/health").findParents("code")) {
        String text = problem.toString();
        boolean isNamed =
            reporter == host || text.contains(host.name) || text.contains(host.address());
        isSilent &= !(isNamed && codes.contains(problem.path("code").asString()));
      }
    }
    if (isSilent) {
      breach(Rule.THE_TRUTH_IS_TOLD, "%s is %s, but: %s".formatted(host, trouble, reports()));
    }
  }

  private List<String> reports() {
    return cluster.hosts.stream()
        .flatMap(host ->
            host.problems().stream()
                .map(it -> "%s %s %s".formatted(host, it.path("code"), it.path("what"))))
        .toList();
  }

  private void breach(Rule rule, String how) {
    String text = "%.1f s, %s: %s".formatted(now() / 1e9, phase, how);
    if (breaches.putIfAbsent(rule, text) == null) {
      cluster.tell("BREACH " + rule + " " + text);
    }
  }

  private void onEvent(String newPhase) {
    phase = newPhase;
    lastEvent = now();
  }

  private Duration sinceEvent() {
    return Duration.ofNanos(now() - lastEvent);
  }

  private long now() {
    return cluster.time.nanoTime();
  }
}
