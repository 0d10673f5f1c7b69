package io.ringdaemon.whole;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;

/**
 * Plays the {@link Faults} that a seed draws, on whole daemons with work. It checks the rules of
 * docs/dev/referee.md that apply without real processes, and its table of alarms. {@link Ledger}
 * and {@link Workload} check that nothing runs twice.
 */
final class SimReferee {
  private static final int EVENTS = 5;
  private static final String KEY = "/v1/kv/setting";
  private static final String JOB = "/api/v1/jobs/report";
  private static final String RING = "/api/v1/rings/default";

  /** A lease, its stop time and 15 s. */
  private static final Duration MAX_SILENT_REST = ofSeconds(32);

  /** Beside that, the time until a message is sent, and a cron job's minute. */
  private static final Duration MAX_UNTOLD_REST = Duration.ofMinutes(3);

  /** These last for minutes after their cause, so every event may show them. */
  private static final Set<String> LASTING =
      Set.of("leader_flapping", "host_stalling", "pool_failing", "election_failing", "job_failing");

  /** Only a host whose daemon has died often enough may show this. */
  private static final String CRASHING = "daemon_crashing";

  private final WholeCluster cluster;
  private final AlarmTable alarms = new AlarmTable();
  private final Map<String, String> raised = new TreeMap<>(); // in this event: a text for each code
  private final Map<SimHost, JsonNode> tokens = new HashMap<>();
  private final List<String> story = new ArrayList<>();
  private final Set<String> poolWarnings = new HashSet<>(); // an item that they name may be paused
  private final Map<String, String> openAlarms = new TreeMap<>(); // by code and subject
  private final Map<String, Long> ranAt = new HashMap<>(); // by host
  private int messagesRead;
  private Workload work;
  private int edits;
  private int messagesBefore; // this event
  private long warnedAt;

  private SimReferee(WholeCluster cluster) throws IOException {
    this.cluster = cluster;
  }

  /** Returns the checksum of the run. */
  static String run(long seed) throws IOException {
    return run(seed, "");
  }

  /** Plays only the events with this name, unless it is empty. Three of five seeds have voters. */
  static String run(long seed, String event) throws IOException {
    List<Faults.Event> choices =
        Faults.ALL.stream().filter(it -> event.isEmpty() || it.name().equals(event)).toList();
    assertThat(choices).as("the events called %s", event).isNotEmpty();
    Layout layout =
        List.of(
                Layout.THREE_VOTERS,
                Layout.THREE_VOTERS,
                Layout.TWO_HOSTS,
                Layout.PATIENT_VOTERS,
                Layout.FIVE_HOSTS)
            .get((int) (seed % 5));
    try (WholeCluster cluster = new WholeCluster(seed, layout)) {
      SimReferee referee = new SimReferee(cluster);
      try {
        referee.play(choices);
      } catch (AssertionError | RuntimeException broken) {
        throw new AssertionError(
            "seed %d, %s, at %.1f s, after %s: %s%nTo repeat it: scripts/soak --whole %1$d..%1$d %s"
                .formatted(
                    seed,
                    layout,
                    cluster.time.nanoTime() / 1e9,
                    referee.story,
                    broken,
                    (event + " --verbose").strip()),
            broken);
      }
      return cluster.checksum();
    }
  }

  private void play(List<Faults.Event> choices) {
    work = Workload.start(cluster);
    SimHost first = cluster.hosts.get(0);
    first.change("POST", JOB + "/begin?every=24h", "");
    first.change("POST", JOB + "/end?exit_code=0", "");
    edit(first);
    recover();
    watch();
    for (int i = 0; i < EVENTS; i++) {
      play(cluster.any(choices));
    }
  }

  private void play(Faults.Event event) {
    story.add(event.name());
    cluster.tell("EVENT " + event.name());
    raised.clear();
    messagesBefore = cluster.messages.size();
    boolean canSplit = cluster.layout.voters() == 0;
    work.ledger.isExclusive = !(canSplit && event.splits());
    event.script().accept(new Faults(this, work));
    recover();
    cluster.runFor(ofSeconds(17)); // a lease and its stop time, after which a split has no effect
    assertThat(alarms.missing(event.name(), raised.keySet())).as("missing alarms").isEmpty();
    raised
        .keySet()
        .removeIf(code -> LASTING.contains(code) || alarms.allows(event.name(), code, canSplit));
    assertThat(raised).as("alarms without a reason").isEmpty();
    assertThat(cluster.exceptions).as("exceptions in the log").isEmpty();
    assertThat(cluster.messages)
        .extracting(it -> it.path("id"))
        .as("the IDs of messages")
        .doesNotHaveDuplicates();
  }

  /** A new list, a new value of a key, and a job that is paused or resumed. */
  void edit(SimHost host) {
    edits++;
    work.setList(host, edits);
    host.change("PUT", KEY, "value-" + edits);
    host.change("POST", JOB + (isPaused() ? "/pause" : "/resume"), "");
  }

  private boolean isPaused() {
    return edits % 2 == 1;
  }

  void forgetTokensOf(SimHost host) {
    tokens.remove(host);
  }

  /** The codes of the problems whose starts have come in this event. */
  List<String> startedProblems() {
    return cluster.messages.stream()
        .skip(messagesBefore)
        .filter(it -> !it.has("reason"))
        .flatMap(it -> it.findValuesAsString("code").stream())
        .toList();
  }

  /** Exactly one must have come in this event. Returns its JSON. */
  String awaitMessage(String code, String subject) {
    Supplier<List<JsonNode>> found =
        () ->
            cluster.messages.stream()
                .skip(messagesBefore)
                .filter(it -> it.path("event").asString().equals("problem_start"))
                .filter(it ->
                    it.findParents("code").stream()
                        .anyMatch(one ->
                            one.path("code").asString().equals(code)
                                && one.path("subject").asString().equals(subject)))
                .toList();
    cluster.until("a message says %s of %s".formatted(code, subject), () -> !found.get().isEmpty());
    cluster.runFor(ofSeconds(10));
    assertThat(found.get()).as("messages").hasSize(1);
    return found.get().get(0).toString();
  }

  /** Asks each daemon for its problems every second. */
  private void watch() {
    for (SimHost host : cluster.hosts) {
      var _ =
          host.send("GET", "/api/v1/health", "", ofSeconds(1))
              .thenAccept(answer -> {
                List<JsonNode> problems = SimHost.problemsIn(WholeCluster.json(answer));
                problems.stream()
                    .filter(it -> !isCrashing(it) || !host.hasKeptDying())
                    .forEach(it ->
                        raised.put(
                            it.path("code").asString(), host + ": " + it.path("what").asString()));
                problems.stream()
                    .filter(it -> it.path("code").asString().equals("pool_failing"))
                    .forEach(it -> poolWarnings.add(it.toString()));
                if (counts(problems) || cluster.hosts.stream().noneMatch(SimHost::runs)) {
                  warnedAt = cluster.time.nanoTime();
                }
              });
    }
    if (cluster.time.nanoTime() - warnedAt > MAX_SILENT_REST.toNanos()) {
      List<String> resting =
          work.ledger.resting(MAX_SILENT_REST).stream()
              .filter(it -> !it.equals(CronModel.WORK))
              .filter(it -> poolWarnings.stream().noneMatch(text -> text.contains(it)))
              .toList();
      assertThat(resting).as("work that rests while no daemon warns").isEmpty();
    }
    checkChat();
    cluster.time.after(ofSeconds(1), this::watch);
  }

  /**
   * Work that rests for long needs an open alarm, and each end of {@code host_down} the true
   * reason.
   */
  private void checkChat() {
    cluster.hosts.stream()
        .filter(SimHost::runs)
        .forEach(it -> ranAt.put(it.name, cluster.time.nanoTime()));
    for (JsonNode message : cluster.messages.subList(messagesRead, cluster.messages.size())) {
      for (JsonNode problem : message.findParents("code")) {
        String subject = problem.path("subject").asString();
        String key = problem.path("code").asString() + " " + subject;
        if (!problem.has("reason")) {
          openAlarms.put(key, problem.toString());
        } else if (openAlarms.remove(key) != null && key.startsWith("host_down host-")) {
          boolean hasRun = cluster.time.nanoTime() - ranAt.get(subject) < ofSeconds(15).toNanos();
          assertThat(problem.path("reason").asString())
              .as("%s", message)
              .isEqualTo(hasRun ? "repaired" : "forgotten");
        }
      }
    }
    messagesRead = cluster.messages.size();
    String told = String.join(" ", openAlarms.values());
    assertThat(work.ledger.resting(MAX_UNTOLD_REST))
        .as("work that rests, although these alarms don't name it: %s", told)
        .allMatch(it ->
            told.contains("no_leader")
                || told.contains(it.equals(Workload.ELECTION) ? "billing" : it));
  }

  private static boolean counts(List<JsonNode> problems) {
    return problems.stream()
        .anyMatch(it -> !LASTING.contains(it.path("code").asString()) && !isCrashing(it));
  }

  private static boolean isCrashing(JsonNode problem) {
    return problem.path("code").asString().equals(CRASHING);
  }

  /**
   * Ends all faults. Then all work must go on, and each daemon must be healthy and have what was
   * confirmed.
   */
  private void recover() {
    cluster.repairNetwork();
    for (SimHost host : cluster.hosts) {
      host.disk.setFull(false);
      host.disk.cancelFault();
      host.setClockError(Duration.ZERO);
      if (!host.runs()) {
        cluster.time.after(cluster.between(0, 2_000), host::start);
      }
      work.startPrograms(host);
    }
    cluster.runFor(ofSeconds(3));
    String trouble = trouble();
    for (int i = 0; i < 90 && !trouble.isEmpty(); i++) {
      cluster.runFor(ofSeconds(2));
      trouble = trouble();
    }
    assertThat(trouble).as("three minutes after the repair").isEmpty();
    cluster.hosts.forEach(this::checkTokensAndPages);
  }

  private String trouble() {
    if (!work.ledger.resting(Duration.ZERO).isEmpty()) {
      return "work rests: " + work.ledger.resting(Duration.ZERO);
    }
    return cluster.hosts.stream()
        .map(host -> troubleOf(host).map(it -> host + " " + it))
        .flatMap(Optional::stream)
        .findFirst()
        .orElse("");
  }

  private Optional<String> troubleOf(SimHost host) {
    List<JsonNode> problems = host.problems();
    if (counts(problems) || host.ask("GET", "/ready", "").status() != 200) {
      return Optional.of("isn't healthy: " + problems);
    }
    JsonNode pool = host.get(Workload.POOL).path("items");
    JsonNode ring = host.get(RING);
    Map<String, Boolean> checks = new LinkedHashMap<>();
    checks.put("the confirmed list", pool.findValuesAsString("item").equals(work.items()));
    checks.put(
        "the true workers",
        pool.valueStream()
            .allMatch(
                it -> isOnlyHolder(it.path("item").asString(), it.path("host").asString(""))));
    checks.put(
        "the confirmed key", host.ask("GET", KEY + "?raw", "").body().equals("value-" + edits));
    checks.put(
        "the confirmed pause",
        host.get(JOB).path("status").asString("").equals("paused") == isPaused());
    checks.put("the daily job's run", host.get(JOB).path("runs").size() == 1);
    checks.put(
        "the ring of the others",
        ring.path("hash").equals(cluster.hosts.get(0).get(RING).path("hash")));
    checks.put(
        "the true leader",
        cluster
            .leaders()
            .toString()
            .equals("[" + host.get(RING + "/leader").path("leaderId").asString("") + "]"));
    checks.put(
        "the right status at /leader",
        (host.ask("GET", "/leader", "").status() == 200) == (host.leadsIn() > 0));
    return checks.keySet().stream()
        .filter(it -> !checks.get(it))
        .findFirst()
        .map(it -> "lacks " + it);
  }

  private boolean isOnlyHolder(String item, String host) {
    return work.ledger.holdersOf(item).stream()
        .map(it -> it.host.name)
        .toList()
        .equals(List.of(host));
  }

  private void checkTokensAndPages(SimHost host) {
    JsonNode own = host.get(RING + "/instances/" + host + "?tokens=true").required("tokens");
    assertThat(own)
        .as("the tokens of %s", host)
        .isEqualTo(tokens.computeIfAbsent(host, any -> own));
    String page =
        cluster.any(
            List.of(
                "/", "/ring", "/health", "/memberlist", "/jobs", "/pools", "/elections", "/locks"));
    assertThat(host.ask("GET", page, "").status()).as("%s at %s", page, host).isEqualTo(200);
  }
}
