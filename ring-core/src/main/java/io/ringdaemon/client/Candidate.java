package io.ringdaemon.client;

import io.ringdaemon.client.WorkerLoop.Stop;
import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.Timing;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Makes this process a candidate in an election (docs/leader.md). One candidate of the cluster
 * leads, and runs its task. The first candidate creates the election.
 *
 * <pre>{@code
 * Candidate.lead("billing", term -> {
 *   while (term.await(Duration.ofSeconds(1))) {
 *     chargeNext(term.epoch());
 *   }
 * });
 * }</pre>
 *
 * <p>When the JVM shuts down, the candidate leaves as in {@link #close}.
 *
 * <p>{@link Registration#lead} elects the leader of a ring, and {@link FakeElection} runs a task
 * without a daemon. <b>Threading:</b> any thread. The task has a thread of its own.
 */
public final class Candidate implements AutoCloseable {
  /** The process that leads. {@code address} is empty if it has given no port. */
  public record Elected(String id, String host, String address, long epoch) {}

  private final Worker worker;
  private final AtomicReference<@Nullable Item> latest;

  private Candidate(Worker worker, AtomicReference<@Nullable Item> latest) {
    this.worker = worker;
    this.latest = latest;
  }

  /** Is a candidate with the default options until the JVM shuts down. */
  public static void lead(String election, LeaderTask task)
      throws IOException, InterruptedException {
    of(election).lead(task);
  }

  public static Builder of(String election) {
    return new Builder(election);
  }

  /**
   * Whether this process leads now. It reads the clock, so it is false right after a long freeze.
   */
  public boolean held() {
    return epoch() > 0;
  }

  /** The epoch of this process's term; 0 unless it leads. */
  public long epoch() {
    Item lead = latest.get();
    return lead != null && lead.held() ? lead.epoch() : 0;
  }

  /**
   * Why the candidate is refused, can't reach the daemons' leader, or is kept from leading, as on a
   * drained host. Empty while it leads or waits for its turn.
   */
  public Optional<String> problem() {
    return worker.problem();
  }

  /** Begins to end its term, and to leave the election. */
  public void leave() {
    worker.leave();
  }

  /**
   * Waits until the candidate has left. Once this has been called, a refusal ends the candidate.
   *
   * @throws IOException the daemon has refused it; the message says why
   */
  public void await() throws IOException, InterruptedException {
    worker.await();
  }

  /** Leaves, and waits for that, as {@link Worker#close} does. */
  @Override
  public void close() {
    worker.close();
  }

  /**
   * The options of a candidate. Without any, it finds the daemon of this host as the commands do.
   */
  public static final class Builder implements ConnectionOptions<Builder> {
    private final Worker.Builder options;
    private BooleanSupplier eligible = () -> true;
    private BooleanSupplier eligibleThroughFallback = () -> true;
    private boolean keepsJvmAlive = true;

    private Builder(String election) {
      this.options = new Worker.Builder(PoolRoutes.Kind.ELECTION, election);
    }

    /** Default: {@code HOSTNAME-PID}. */
    public Builder id(String value) {
      options.id(value);
      return this;
    }

    /** Where others reach this process: see {@link #find}. */
    public Builder port(int port) {
      options.port(port);
      return this;
    }

    /** Default: the address of this host. */
    public Builder address(String host) {
      options.address(host);
      return this;
    }

    /** The ID of this process in the ring that has the election's name. */
    public Builder instance(String id) {
      options.field("instance", id);
      return this;
    }

    /** Leads only while {@code condition} holds. It is asked twice a second, and must not block. */
    public Builder onlyWhile(BooleanSupplier condition) {
      eligible = condition;
      return this;
    }

    /** How long a term goes on without an answer of the daemons. Default: 15 s. */
    public Builder lease(Duration length) {
      options.lease(length);
      return this;
    }

    /** How long the work may take to end once the term is over. Default: 2 s. */
    public Builder stopTime(Duration length) {
      options.stopTime(length);
      return this;
    }

    /**
     * Whether the next candidate leads at once when this process dies, if its daemon is on the same
     * host. The work must then stay in this process: a subprocess would run beside the next leader.
     * Default: false.
     */
    public Builder quickFailover(boolean on) {
      options.quickFailover(on);
      return this;
    }

    /** The URL of the daemon. */
    @Override
    public Builder daemon(String url) {
      options.daemon(url);
      return this;
    }

    /** The token of an account with the role worker. */
    @Override
    public Builder token(String token) {
      options.token(token);
      return this;
    }

    /** Trusts the certificates in this PEM file instead of those that the JVM trusts. */
    @Override
    public Builder caFile(Path pem) throws IOException {
      options.caFile(pem);
      return this;
    }

    /** How to connect to https, for example with a client certificate. */
    @Override
    public Builder sockets(SSLSocketFactory factory) {
      options.sockets(factory);
      return this;
    }

    /** Sends the requests with your own HTTP client. Then the four options above don't apply. */
    public Builder transport(PoolTransport value) {
      options.transport(value);
      return this;
    }

    /** Gets the candidate's messages. Default: the logger {@code io.ringdaemon.client}. */
    public Builder log(BiConsumer<Level, String> value) {
      options.log(value);
      return this;
    }

    /**
     * Uses the daemon of a registration, and like it doesn't keep the JVM from ending. Through a
     * fallback it leads only while the registration {@code hasKeys}.
     */
    Builder ofRegistration(Supplier<DaemonCaller> daemon, BooleanSupplier hasKeys) {
      eligibleThroughFallback = hasKeys;
      options.connect(daemon);
      keepsJvmAlive = false;
      return this;
    }

    /**
     * Starts the candidate in the background. If the daemon refuses it, it logs that and keeps
     * trying.
     */
    public Candidate start(LeaderTask task) throws IOException {
      return start(lead -> task.run(new Term(lead)), Stop.AT_ONCE);
    }

    /**
     * The same without a task: ask {@link Candidate#held} before each step of the work. Once that
     * is false, nobody else leads for the stop time, so a step must take less than that.
     */
    public Candidate start() throws IOException {
      Duration stopTime = options.stopTime();
      return start(
          lead -> {
            lead.awaitEnd();
            Timing.REAL.sleep(stopTime);
          },
          Stop.NEVER);
    }

    private Candidate start(ItemTask task, Stop stop) throws IOException {
      AtomicReference<@Nullable Item> latest = new AtomicReference<>();
      ItemTask noted =
          lead -> {
            latest.set(lead);
            task.run(lead);
          };
      return new Candidate(
          options.start(
              noted,
              new WorkerLoop.Eligibility(eligible, eligibleThroughFallback),
              stop,
              keepsJvmAlive),
          latest);
    }

    /**
     * Is a candidate until the JVM shuts down, for example after SIGTERM, and leaves before that.
     */
    public void lead(LeaderTask task) throws IOException, InterruptedException {
      start(task).worker.awaitShutdown();
    }

    /** Asks the daemon who leads. Empty while nobody does. It may still name a former leader. */
    public Optional<Elected> find() throws IOException {
      try (PoolRoutes routes = options.connect()) {
        Json.Fields election = routes.get("");
        if (!election.has("leader")) {
          return Optional.empty();
        }
        Json.Fields leader = election.object("leader");
        return Optional.of(
            new Elected(
                leader.text("id"),
                leader.text("host"),
                leader.optional("address"),
                leader.number("epoch")));
      } catch (RefusedException refused) {
        if (refused.type().equals("/problems/unknown-election")) {
          return Optional.empty();
        }
        throw refused;
      }
    }
  }
}
