package io.ringdaemon.client;

import io.ringdaemon.text.Failures;
import io.ringdaemon.text.PercentEncoding;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Registers at the first daemon. Views may also come from the others. */
final class HttpTransport implements RegistrationTransport {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** How long the daemon may keep a renewal waiting. */
  private static final Duration WAIT = Duration.ofSeconds(3);

  /** Short, so that a registered process sees the ring soon after its daemon has restarted. */
  private static final Duration MAX_STREAM_PAUSE = Duration.ofMillis(350);

  private final String ring;
  private final List<DaemonAddress> daemons;
  private final Timing timing;
  private final DaemonConnection renewals; // the daemon sees the process end when this one breaks

  HttpTransport(String ring, List<DaemonAddress> daemons, Timing timing) {
    this.ring = ring;
    this.daemons = daemons;
    this.timing = timing;
    this.renewals = new DaemonConnection(daemons.get(0));
  }

  @Override
  public Confirmation put(RegistrationRequest request) throws IOException {
    try (DaemonConnection once = new DaemonConnection(daemons.get(0))) {
      return confirmation(call(once, "PUT", path(request), request.json(), TIMEOUT));
    }
  }

  @Override
  public Confirmation renew(RegistrationRequest request, String handover) throws IOException {
    String path = path(request) + "?wait=" + WAIT.toSeconds() + "s&handover=" + handover;
    return confirmation(call(renewals, "PUT", path, request.json(), WAIT.plus(TIMEOUT)));
  }

  @Override
  public void stopRenewing() {
    renewals.close();
  }

  @Override
  public void delete(RegistrationRequest request) throws IOException {
    try (DaemonConnection once = new DaemonConnection(daemons.get(0))) {
      call(once, "DELETE", path(request) + "?incarnation=" + request.incarnation(), "", TIMEOUT);
    }
  }

  @Override
  public RingClient follow() {
    ClientViews views = new ClientViews(ring, timing);
    return new RingClient(views, RingSubscription.start(daemons, views, MAX_STREAM_PAUSE));
  }

  @Override
  public Duration propagationTime() {
    return Duration.ofSeconds(1);
  }

  private String path(RegistrationRequest request) {
    return RingSubscription.path(ring) + "/registrations/" + PercentEncoding.encode(request.id());
  }

  /** Errors name the daemon. */
  private String call(
      DaemonConnection connection, String method, String path, String json, Duration timeout)
      throws IOException {
    try {
      return connection.call(method, path, json, timeout);
    } catch (RefusedException e) {
      boolean unknownRoute = e.status() == 404 || e.status() == 405;
      throw e.withMessage(
          unknownRoute
              ? daemons.get(0) + " doesn't know registrations: upgrade the daemon"
              : daemons.get(0) + ": " + e.getMessage());
    } catch (IOException e) {
      throw new IOException(daemons.get(0) + ": " + Failures.message(e), e);
    }
  }

  private static Confirmation confirmation(String json) throws IOException {
    Json.Fields answer = Json.object(json);
    return new Confirmation(answer.text("registeredAt"), answer.millis("validMillis"));
  }
}
