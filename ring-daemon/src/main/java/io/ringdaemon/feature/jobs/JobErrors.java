package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.disk.ValueFile;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.node.OpenQuestions;
import io.ringdaemon.job.KeptErrors;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.JobError;
import io.ringdaemon.proto.JobErrorMessage;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.World;
import io.ringdaemon.web.http.HttpProblem;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the standard error of this host's failed runs, and fetches that of other hosts. It may
 * contain secrets, so it is in no shared value: only a node that asks gets it, and doesn't keep it.
 *
 * <p><b>Threading:</b> any thread; its state is confined to the loop. <b>Bounds:</b> those of
 * {@link KeptErrors}, and one entry for each HTTP request that waits.
 */
final class JobErrors {
  private static final String TOPIC = "job-errors";
  private static final Duration WAIT = Duration.ofSeconds(3);
  private static final Duration MAX_AGE = Duration.ofDays(400);
  private static final long MAX_FILE = 2 << 20;

  private final World world;
  private final String self;
  private final Optional<ValueFile<KeptErrors>> file;
  private final Optional<Courier> courier;
  private final OpenQuestions<Long, String> asked;
  private KeptErrors kept;

  /** Reads the file, so it blocks. */
  JobErrors(World world, String self, Optional<DataDir> dir, Optional<Courier> courier) {
    this.world = world;
    this.self = self;
    this.asked = new OpenQuestions<>(world.loop(), WAIT, WAIT);
    this.courier = courier;
    this.file =
        dir.map(
            it -> new ValueFile<>(world, it, "job-errors", KeptErrors::encode, KeptErrors::decode));
    this.kept =
        file.flatMap(it -> it.load(MAX_AGE, MAX_FILE))
            .map(ValueFile.Saved::value)
            .orElse(KeptErrors.EMPTY);
    courier.ifPresent(it -> world.loop().execute(() -> it.receive(TOPIC, this::received)));
  }

  static JobErrors start(NodeContext node) {
    return new JobErrors(
        node.world(),
        node.self().name(),
        Optional.of(node.dataDir()),
        node.gossip().map(it -> it.store().courier()));
  }

  boolean isLocal(JobRun run) {
    return run.getNode().equals(self);
  }

  void keep(String job, String holder, String text) {
    world
        .loop()
        .execute(() -> {
          KeptErrors next = kept.with(job, holder, text);
          kept = next;
          file.ifPresent(it -> it.save(() -> next));
        });
  }

  /**
   * Only for operators. Empty if none is kept. Fails with an {@link HttpProblem} if the run's host
   * doesn't answer within 3 s.
   */
  CompletionStage<String> of(JobView job, JobRun run) {
    CompletableFuture<String> text = new CompletableFuture<>();
    world
        .loop()
        .execute(() -> {
          if (isLocal(run)) {
            text.complete(kept.of(job.name(), run.getHolder()));
          } else {
            ask(job, run, text);
          }
        });
    return text;
  }

  private void ask(JobView job, JobRun run, CompletableFuture<String> text) {
    Optional<NodeLife> host =
        job.ring().ring().ring().instances().stream()
            .map(it -> it.desc().origin().node())
            .filter(it -> it.name().equals(run.getNode()))
            .findFirst();
    if (host.isEmpty() || courier.isEmpty()) {
      text.completeExceptionally(elsewhere(job, run, "isn't connected to this node"));
      return;
    }
    long id = world.chance().nextLong();
    JobErrorMessage.Builder question =
        JobErrorMessage.newBuilder()
            .setId(id)
            .setAsk(JobError.newBuilder().setName(job.name()).setHolder(run.getHolder()));
    var _ =
        asked
            .ask(id, () -> send(host.get(), question), (from, answer) -> text.complete(answer))
            .thenRun(() -> text.completeExceptionally(elsewhere(job, run, "doesn't answer")));
  }

  private static HttpProblem elsewhere(JobView job, JobRun run, String why) {
    return new HttpProblem(
        503,
        "The standard error is kept on %s, which %s. Run there: ring-daemon jobs %s"
            .formatted(run.getNode(), why, job.name()));
  }

  private void received(NodeLife from, byte[] bytes) {
    JobErrorMessage message = ProtobufLimit.parse(bytes, JobErrorMessage.getDefaultInstance());
    if (message.hasAsk()) {
      String text = kept.of(message.getAsk().getName(), message.getAsk().getHolder());
      send(from, JobErrorMessage.newBuilder().setId(message.getId()).setText(text));
    } else {
      asked.onAnswer(message.getId(), from, KeptErrors.tail(message.getText()));
    }
  }

  private void send(NodeLife to, JobErrorMessage.Builder message) {
    courier.orElseThrow().send(to, TOPIC, message.build().toByteArray());
  }

  /** Why the last write failed; empty if it didn't. */
  Optional<String> failure() {
    return file.flatMap(ValueFile::failure);
  }

  /** On the loop. */
  void stop() {
    courier.ifPresent(it -> it.stopReceiving(TOPIC));
    file.ifPresent(ValueFile::stop);
  }
}
