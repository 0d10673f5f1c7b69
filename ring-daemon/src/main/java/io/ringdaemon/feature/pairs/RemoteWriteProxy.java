package io.ringdaemon.feature.pairs;

import static io.ringdaemon.feature.pairs.ReceiverAnswer.EXEMPLARS;
import static io.ringdaemon.feature.pairs.ReceiverAnswer.HISTOGRAMS;
import static io.ringdaemon.feature.pairs.ReceiverAnswer.SAMPLES;

import io.ringdaemon.daemon.process.RetryAfter;
import io.ringdaemon.feature.pairs.ReceiverAnswer.Outcome;
import io.ringdaemon.feature.pairs.WriteRequest.Content;
import io.ringdaemon.feature.pairs.WriteRequest.Source;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.hatracker.Arrival;
import io.ringdaemon.hatracker.ClusterId;
import io.ringdaemon.hatracker.HaTracker;
import io.ringdaemon.hatracker.HaTracker.Verdict;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles remote write requests: forwards samples of elected replicas and drops duplicates. A
 * request is answered with success only if the receiver has confirmed the samples that were not
 * dropped. For everything that may pass, such as an election or a busy receiver, the answer is 503,
 * so that Prometheus tries again.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> requests that are unpacked at the same time share
 * {@code memory}; a request that needs more than all of it is refused.
 */
final class RemoteWriteProxy implements HttpHandler {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.ha");
  private static final int KIB = 1 << 10;

  /** What receivers say if a series has two writers. */
  private static final Pattern CONFLICT = Pattern.compile("out.of.order|duplicate");

  /** Elects replicas, on any thread. */
  interface Elections {
    /** See {@link io.ringdaemon.hatracker.Elections#settle}. */
    CompletionStage<Void> settle(String tenant, Source source, Arrival arrival);
  }

  /**
   * The options.
   *
   * @param tenantHeader names the tenant; requests without it belong to {@code anonymous}
   * @param allUpgraded whether no daemon of 0.12.0 is among the peers
   */
  record Settings(WriteRequest.Labels labels, String tenantHeader, BooleanSupplier allUpgraded) {}

  private final World world;
  private final Settings settings;
  private final HaTracker tracker;
  private final Elections elections;

  private final Receivers receivers;
  private final DeliveryHealth health = new DeliveryHealth();
  private final Senders senders;
  private final LabelCollisions collisions;
  private final Executor executor;
  private final int mostKib;
  private final Semaphore memory;
  private final Metrics metrics;
  private final LongAdder forwarded;
  private final LongAdder duplicates;
  private final LongAdder refused;

  /**
   * Creates a proxy.
   *
   * @param executor continues requests after an election
   * @param memory for unpacked requests, in bytes
   */
  RemoteWriteProxy(
      World world,
      Settings settings,
      HaTracker tracker,
      Elections elections,
      Receivers receivers,
      Executor executor,
      long memory,
      Metrics metrics) {
    this.world = world;
    this.settings = settings;
    this.tracker = tracker;
    this.elections = elections;
    this.receivers = receivers;
    this.senders =
        new Senders(
            world::nanoTime,
            (tenant, cluster) -> tracker.elected(tenant, cluster).isPresent(),
            settings.allUpgraded());
    this.collisions = new LabelCollisions(settings.labels(), world::nanoTime);
    this.executor = executor;
    this.mostKib = (int) Math.min(Integer.MAX_VALUE, memory / KIB);
    this.memory = new Semaphore(mostKib);
    this.metrics = metrics;
    this.forwarded = samples("forwarded");
    this.duplicates = samples("duplicate");
    this.refused = samples("refused");
    metrics.gauge(
        "ring_daemon_ha_undelivered_seconds",
        "For how long every request with samples for the receiver has failed; 0 after a success.",
        () -> (double) health.failingFor(world.nanoTime()).toSeconds());
  }

  /** Why no samples of this daemon, or none of some pair, reach the receiver. */
  Optional<Finding> problem() {
    long nanos = world.nanoTime();
    return health
        .problem(nanos)
        .or(() -> DeliveryHealth.ofPairs(tracker.undelivered(DeliveryHealth.REPORT_AFTER, nanos)));
  }

  List<Finding> collisions() {
    return Stream.concat(
            collisions.problems().stream(), collisions.ofRules(senders.sharedRules()).stream())
        .toList();
  }

  private LongAdder samples(String outcome) {
    return metrics.counter(
        "ring_daemon_ha_samples_total",
        "Samples and histograms received from Prometheus pairs, by what happened to them.",
        "outcome",
        outcome);
  }

  /** A request that was read, and who sent it. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Incoming(Request request, byte[] body, WriteFormat format, String tenant) {}

  /**
   * What is left of a request.
   *
   * @param duplicate whose samples were dropped, if nothing is left to forward
   * @param accepted whose own samples are left
   * @param ownLabels see {@link WriteRequest#ownLabels}
   * @param refusal why some samples are refused; empty if none are
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Outgoing(
      Optional<Source> duplicate,
      Map<Source, Arrival> accepted,
      byte[] body,
      Content kept,
      Content dropped,
      Set<String> ownLabels,
      String refusal) {}

  @Override
  public CompletionStage<Response> handle(Request request) {
    CompletableFuture<Response> answer = new CompletableFuture<>();
    CompletionStage<Response> work;
    try {
      work = accept(request);
    } catch (HttpProblem refused) {
      work = CompletableFuture.failedFuture(refused);
    }
    var _ =
        work.whenComplete((response, failure) -> {
          Response sent = failure == null ? response : problem(Failures.unwrapped(failure));
          count(sent.status());
          answer.complete(sent);
        });
    return answer;
  }

  private void count(int status) {
    metrics
        .counter(
            "ring_daemon_ha_requests_total",
            "Remote write requests answered, by status.",
            "status",
            Integer.toString(status))
        .increment();
  }

  /** As text, for Prometheus logs the first line. */
  private static Response problem(Throwable failure) {
    if (failure instanceof HttpProblem problem) {
      return Response.text(problem.status(), problem.detail() + "\n").with(problem.headers());
    }
    if (failure instanceof MalformedValueException malformed) {
      return Response.text(400, "Invalid request: " + malformed.getMessage() + ".\n");
    }
    if (failure instanceof IOException undelivered) {
      return Response.text(503, "Not delivered: " + undelivered.getMessage() + ".\n")
          .with("Retry-After", "1");
    }
    if (failure instanceof CancellationException) {
      return Response.empty(499); // the client has gone
    }
    LOG.log(Level.ERROR, "A remote write request has failed.", failure);
    return Response.text(500, "Something went wrong. See the log of ring-daemon.\n");
  }

  private CompletionStage<Response> accept(Request request) {
    if (!request.method().equals("POST")) {
      throw new HttpProblem(405, "This address accepts remote write requests, by POST.")
          .withHeader("Allow", "POST");
    }
    WriteFormat format =
        WriteFormat.of(request.header("content-type").orElse(""))
            .orElseThrow(() ->
                new HttpProblem(
                    415, "The Content-Type must be application/x-protobuf, for remote write."));
    if (!request.header("content-encoding").orElse("snappy").equalsIgnoreCase("snappy")) {
      throw new HttpProblem(415, "The Content-Encoding must be snappy.");
    }
    String tenant = request.header(settings.tenantHeader()).orElse("anonymous");
    if (!ClusterId.isTenant(tenant)) {
      throw HttpProblem.badRequest(
          "%s must have 1 to %d characters, and no slash."
              .formatted(settings.tenantHeader(), ClusterId.MAX_TENANT));
    }
    return request
        .reader()
        .read()
        .thenCompose(body -> forward(new Incoming(request, body.array(), format, tenant)));
  }

  private CompletionStage<Response> forward(Incoming incoming) {
    Map<Source, Arrival> undecided = new LinkedHashMap<>();
    Outgoing outgoing = unpack(incoming, undecided);
    return undecided.isEmpty()
        ? send(incoming, outgoing)
        : settle(incoming, undecided)
            .thenComposeAsync(
                settled -> {
                  undecided.clear();
                  Outgoing decided = unpack(incoming, undecided);
                  if (!undecided.isEmpty()) {
                    throw new HttpProblem(
                            503,
                            "No elected replica delivers samples yet. Keep these and try again.")
                        .withHeader("Retry-After", "1");
                  }
                  return send(incoming, decided);
                },
                executor);
  }

  private CompletionStage<Void> settle(Incoming incoming, Map<Source, Arrival> undecided) {
    return CompletableFuture.allOf(
        undecided.entrySet().stream()
            .map(one -> elections.settle(incoming.tenant, one.getKey(), one.getValue()))
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture[]::new));
  }

  /** Unpacks a request and decides about it. Sources without a decision are added to the map. */
  private Outgoing unpack(Incoming incoming, Map<Source, Arrival> undecided) {
    long length = SnappyBlock.length(incoming.body);
    long needed = 1 + length * WriteRequest.MEMORY / KIB;
    if (needed > mostKib) {
      throw new HttpProblem(
          413,
          "The request has %d bytes uncompressed. Up to %d are accepted; that depends on the heap."
              .formatted(length, (long) mostKib * KIB / WriteRequest.MEMORY));
    }
    if (!memory.tryAcquire((int) needed)) {
      throw new HttpProblem(503, "Too many requests at once.").withHeader("Retry-After", "1");
    }
    try {
      byte[] bytes = SnappyBlock.decompress(incoming.body, (int) length);
      WriteRequest request =
          WriteRequest.parse(
              bytes,
              incoming.format,
              settings.labels(),
              scrapes ->
                  senders.find(incoming.tenant, incoming.request.caller().address(), scrapes));
      collisions.search(request);
      return decide(incoming, request, undecided);
    } finally {
      memory.release((int) needed);
    }
  }

  private Outgoing decide(Incoming incoming, WriteRequest request, Map<Source, Arrival> undecided) {
    long nanos = world.nanoTime();
    long now = world.now().toEpochMilli();
    Map<Source, Verdict> verdicts = new LinkedHashMap<>();
    Map<Source, Arrival> arrivals = new HashMap<>();
    String refusal = "";
    long refusedValues = 0;
    for (Source source : request.sources()) {
      Content content = request.content(source);
      Arrival arrival = new Arrival(nanos, content.earliest(now), content.newest(now));
      String invalid = invalid(source);
      Verdict verdict =
          invalid.isEmpty()
              ? verdict(incoming.tenant, source, content, arrival)
              : Verdict.TOO_MANY_CLUSTERS;
      if (verdict == Verdict.TOO_MANY_CLUSTERS) {
        refusal = invalid.isEmpty() ? tooManyClusters(source) : invalid;
        refusedValues += content.values();
        continue;
      }
      verdicts.put(source, verdict);
      if (content.isSignOfLife) {
        arrivals.put(source, arrival);
      }
    }
    boolean keepsAny = verdicts.containsValue(Verdict.ACCEPT);
    arrivals.forEach((source, arrival) -> {
      // If a request has samples of both replicas, holding it back would prolong the outage.
      if (verdicts.get(source) == Verdict.UNDECIDED
          || (!keepsAny && tracker.mustKeep(incoming.tenant, source.cluster(), arrival))) {
        undecided.put(source, arrival);
      }
    });
    Content kept = new Content();
    Content dropped = new Content();
    Optional<Source> duplicate = Optional.empty();
    Map<Source, Arrival> accepted = new HashMap<>();
    if (undecided.isEmpty()) {
      for (Map.Entry<Source, Verdict> entry : verdicts.entrySet()) {
        Source source = entry.getKey();
        Content content = request.content(source);
        if (entry.getValue() == Verdict.ACCEPT) {
          kept.add(content);
          Optional.ofNullable(arrivals.get(source)).ifPresent(it -> accepted.put(source, it));
        } else {
          dropped.add(content);
          duplicate = Optional.of(source);
          tracker.countDuplicates(incoming.tenant, source.cluster(), content.values());
        }
      }
      duplicates.add(dropped.values());
      refused.add(refusedValues);
    }
    return new Outgoing(
        keepsAny ? Optional.empty() : duplicate,
        accepted,
        keepsAny && undecided.isEmpty()
            ? SnappyBlock.compress(request.copy(one -> verdicts.get(one) == Verdict.ACCEPT))
            : incoming.body,
        kept,
        dropped,
        request.ownLabels(),
        refusal);
  }

  /** Samples that are no sign of life neither keep a replica elected nor elect one. */
  private Verdict verdict(String tenant, Source source, Content content, Arrival arrival) {
    if (content.isSignOfLife) {
      return tracker.check(tenant, source.cluster(), source.replica(), arrival);
    }
    return tracker.elected(tenant, source.cluster()).equals(Optional.of(source.replica()))
        ? Verdict.ACCEPT
        : Verdict.DROP;
  }

  /** Why no series of this source can be accepted; empty if they can. */
  private String invalid(Source source) {
    WriteRequest.Labels labels = settings.labels();
    if (source.cluster().isEmpty() || source.replica().isEmpty()) {
      return "A series has no label \"%s\": set it in external_labels of the sender. vmagent drops labels that begin with __: use another name, also in ha.replica_label."
          .formatted(source.cluster().isEmpty() ? labels.cluster() : labels.replica());
    }
    return ClusterId.isName(source.cluster()) && ClusterId.isName(source.replica())
        ? ""
        : "The labels \"%s\" and \"%s\" can have up to %d characters."
            .formatted(labels.cluster(), labels.replica(), ClusterId.MAX_NAME);
  }

  private String tooManyClusters(Source source) {
    return "There are too many clusters to accept \"%s\". Does each Prometheus pair have its own value of \"%s\"? If so, raise ha.max_clusters; if metrics have this label, set ha.cluster_label to another one."
        .formatted(source.cluster(), settings.labels().cluster());
  }

  /** What can be stored of a request is stored, even if the rest is refused. */
  private CompletionStage<Response> send(Incoming incoming, Outgoing outgoing) {
    if (outgoing.duplicate.isPresent()) {
      return withRefusal(
              duplicate(incoming, outgoing.duplicate.get(), outgoing.dropped), outgoing.refusal)
          .now();
    }
    if (outgoing.kept.isEmpty() && !outgoing.refusal.isEmpty()) {
      health.failed(outgoing.refusal, world.nanoTime());
      throw HttpProblem.badRequest(outgoing.refusal);
    }
    Map<String, String> headers = new HashMap<>(incoming.request.headers());
    headers.keySet().removeAll(Receiver.OF_CONNECTION);
    outgoing.accepted.keySet().forEach(one -> tracker.forwarding(incoming.tenant, one.cluster()));
    return receivers
        .post(headers, outgoing.body)
        .thenApply(response -> ReceiverAnswer.of(incoming.format, outgoing.kept.values(), response))
        .whenComplete((answer, failure) -> {
          ended(incoming.tenant, outgoing.accepted, answer);
          if (outgoing.kept.values() > 0) { // metadata can succeed while all samples fail
            report(answer, failure);
          }
          if (answer != null && CONFLICT.matcher(textOf(answer)).find()) {
            senders.onConflict(incoming.tenant, outgoing.ownLabels);
          }
        })
        .thenApply(answer -> {
          forwarded.add(answer.stored());
          Response response = answer.response();
          return withRefusal(
              response.with(written(response.headers(), outgoing.dropped)), outgoing.refusal);
        });
  }

  /** Tells the tracker how a request ended. {@code answer} is null if none came. */
  private void ended(
      String tenant, Map<Source, Arrival> accepted, @Nullable ReceiverAnswer answer) {
    long nanos = world.nanoTime();
    Instant now = world.now();
    Outcome outcome = answer == null ? Outcome.TO_BE_REPEATED : answer.outcome();
    accepted.forEach((source, arrival) -> {
      String cluster = source.cluster();
      tracker.attempted(tenant, cluster, answer != null && answer.isDelivered(), nanos);
      boolean givesWay =
          outcome == Outcome.REFUSED
              || (outcome == Outcome.REFUSED_OR_PARTLY_STORED
                  && tracker.isStandbyWorthTrying(tenant, cluster, now));
      if (outcome == Outcome.TO_BE_REPEATED) {
        Duration age = Duration.between(Instant.ofEpochMilli(Math.max(0, arrival.newest())), now);
        String asked =
            answer == null ? "" : answer.response().headers().getOrDefault("retry-after", "");
        tracker.failed(tenant, cluster, source.replica(), age, RetryAfter.parse(asked, now), nanos);
      } else if (!givesWay) {
        tracker.confirmed(tenant, cluster, nanos, now.toEpochMilli());
      }
      if (answer != null && answer.isDelivered()) {
        tracker.stored(tenant, cluster, source.replica());
      }
      tracker.delivered(tenant, cluster, source.replica(), givesWay, nanos);
    });
  }

  private void report(ReceiverAnswer answer, @Nullable Throwable failure) {
    if (failure != null) {
      health.failed(Failures.message(failure), world.nanoTime());
    } else if (answer.isDelivered()) {
      health.succeeded();
    } else {
      health.failed(
          "%s answered %d %s"
              .formatted(
                  receivers.name(), answer.received(), receivers.withoutSecrets(textOf(answer)))
              .strip(),
          world.nanoTime());
    }
  }

  private static String textOf(ReceiverAnswer answer) {
    return answer.response().body() instanceof Body.Bytes bytes
        ? new String(bytes.array(), StandardCharsets.UTF_8)
        : "";
  }

  /** A success that also tells why the rest of the request was refused. */
  private static Response withRefusal(Response response, String refusal) {
    if (refusal.isEmpty() || response.status() / 100 != 2) {
      return response;
    }
    Map<String, String> written = new HashMap<>(response.headers());
    written.keySet().removeIf(name -> !name.startsWith("x-prometheus-"));
    return Response.text(400, refusal + "\n").with(written);
  }

  private Response duplicate(Incoming incoming, Source source, Content dropped) {
    Response response =
        Response.text(
            202,
            "Dropped samples of replica \"%s\": replica \"%s\" is elected for cluster \"%s\".\n"
                .formatted(
                    source.replica(),
                    tracker.elected(incoming.tenant, source.cluster()).orElse(""),
                    source.cluster()));
    return incoming.format == WriteFormat.V1
        ? response
        : response.with(written(Map.of(SAMPLES, "0", HISTOGRAMS, "0", EXEMPLARS, "0"), dropped));
  }

  /**
   * The headers that say how much was written, with what was dropped: the receiver has it from the
   * elected replica, and senders would report it as lost otherwise. Receivers without version 2 of
   * the protocol don't send these headers.
   */
  private static Map<String, String> written(Map<String, String> headers, Content dropped) {
    Map<String, String> written = new HashMap<>();
    Map.of(SAMPLES, dropped.samples, HISTOGRAMS, dropped.histograms, EXEMPLARS, dropped.exemplars)
        .forEach((name, more) ->
            ReceiverAnswer.count(headers, name)
                .ifPresent(count -> written.put(name, Long.toString(count + more))));
    return written;
  }
}
