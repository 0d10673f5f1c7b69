package io.ringdaemon.gossip.sim;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.model.Spread;
import io.ringdaemon.registration.Confirmation;
import io.ringdaemon.registration.RegistrationRefusedException;
import io.ringdaemon.registration.RegistrationRequest;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * An application's process that registers in the ring {@value #RING}, and renews as the client
 * libraries do. It outlives the daemon of its host.
 */
final class SimProcess {
  static final String RING = "cache";

  private static final Duration TTL = Duration.ofSeconds(10);
  private static final Duration WAIT = Duration.ofSeconds(3);
  private static final Duration STEP = Duration.ofMillis(100);

  final String id;
  final String incarnation;
  private final Simulation sim;
  private String host;
  private long registeredMillis; // 0 until a daemon has accepted it
  private long validUntil;
  private boolean running = true;
  private boolean lost;
  private SimNode asked; // null while no request is under way
  private CompletableFuture<Confirmation> answer = new CompletableFuture<>();

  SimProcess(Simulation sim, String host, String id) {
    this.sim = sim;
    this.host = host;
    this.id = id;
    this.incarnation = Long.toHexString(sim.chance().nextLong());
    sim.tell("process %s starts on %s".formatted(this, host));
    step();
  }

  private void step() {
    if (running && !lost) {
      if ((asked == null || !asked.running()) && sim.node(host).running()) {
        send(sim.node(host));
      }
      sim.at(STEP, this::step);
    }
  }

  private void send(SimNode node) {
    asked = node;
    long sent = sim.time().nanoTime();
    var process =
        new Registrant(incarnation, registeredMillis, "", 1, 2, Spread.HOSTS, Map.of(), false);
    var request =
        new RegistrationRequest(RING, id, InstanceState.ACTIVE, id + ":80", process, "", TTL);
    node.loop()
        .execute(() -> {
          try {
            answer = node.registrar().put(request, WAIT);
          } catch (RegistrationRefusedException refused) {
            answer = CompletableFuture.failedFuture(refused);
          }
          var _ = answer.whenComplete((confirmed, refused) -> onAnswer(sent, confirmed, refused));
          if (!running) {
            answer.cancel(false);
          }
        });
  }

  private void onAnswer(long sent, Confirmation confirmation, Throwable failure) {
    asked = null;
    if (confirmation != null) {
      registeredMillis = confirmation.registration().process().registeredMillis();
      validUntil = sent + confirmation.validFor().toNanos();
      if (running && sim.node(host).staying()) {
        send(sim.node(host));
      }
    } else if (failure instanceof RegistrationRefusedException refused) {
      lost |= registered() && refused.reason() == RegistrationRefusedException.Reason.ID_TAKEN;
    }
  }

  /** kill -9. */
  void kill() {
    sim.tell("process " + this + " is killed");
    running = false;
    answer.cancel(false);
  }

  /** It turns to the daemon of another host. */
  void moveTo(String other) {
    sim.tell("process %s moves to %s".formatted(this, other));
    host = other;
    answer.cancel(false);
  }

  String host() {
    return host;
  }

  boolean registered() {
    return registeredMillis > 0;
  }

  /** Whether it runs, and hasn't been told that another process has its id. */
  boolean claimsId() {
    return running && !lost;
  }

  /** Whether it would work on its keys now. */
  boolean confirmed() {
    return claimsId() && sim.time().nanoTime() < validUntil;
  }

  @Override
  public String toString() {
    return id + "/" + incarnation;
  }
}
