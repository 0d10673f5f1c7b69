package io.ringdaemon.client.internal;

import io.ringdaemon.text.PercentEncoding;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Supplier;

/** Registers at a daemon. */
public final class HttpRegistrationApi implements RegistrationApi {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** How long the daemon may keep a renewal waiting. */
  private static final Duration WAIT = Duration.ofSeconds(3);

  private final String ring;
  private final Supplier<DaemonCaller> newCaller;
  private final DaemonCaller renewals; // the daemon sees the process end when its connection breaks

  public HttpRegistrationApi(String ring, Supplier<DaemonCaller> newCaller) {
    this.ring = ring;
    this.newCaller = newCaller;
    this.renewals = newCaller.get();
  }

  @Override
  public Confirmation put(RegistrationRequest request) throws IOException {
    try (DaemonCaller once = newCaller.get()) {
      return confirmation(once.call("PUT", path(request), request.json(), TIMEOUT));
    }
  }

  @Override
  public Confirmation renew(RegistrationRequest request, String handover) throws IOException {
    String path = path(request) + "?wait=" + WAIT.toSeconds() + "s&handover=" + handover;
    return confirmation(renewals.call("PUT", path, request.json(), WAIT.plus(TIMEOUT)));
  }

  @Override
  public void stopRenewing() {
    renewals.close();
  }

  @Override
  public void delete(RegistrationRequest request) throws IOException {
    try (DaemonCaller once = newCaller.get()) {
      once.call("DELETE", path(request) + "?incarnation=" + request.incarnation(), "", TIMEOUT);
    }
  }

  private String path(RegistrationRequest request) {
    return "/api/v1/rings/%s/registrations/%s"
        .formatted(PercentEncoding.encode(ring), PercentEncoding.encode(request.id()));
  }

  private static Confirmation confirmation(String json) throws IOException {
    Json.Fields answer = Json.object(json);
    return new Confirmation(
        answer.text("registeredAt"), answer.optional("address"), answer.millis("validMillis"));
  }
}
