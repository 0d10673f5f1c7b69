package io.ringdaemon.feature.locks;

import io.ringdaemon.web.http.Request;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Ties a session to the account that has created it: the last group of its ID is a hash of the
 * account's name. Clients can't choose an ID, and so every daemon knows the owner without asking
 * the leader.
 */
final class SessionIds {
  private static final int LAST_GROUP = 24;

  private SessionIds() {}

  /** {@code random}: a new UUID. */
  static String create(Request request, String random) {
    return request.accountName().isEmpty()
        ? random
        : random.substring(0, LAST_GROUP) + ownerGroup(request);
  }

  /** A limited account has only its own sessions. */
  static boolean mayUse(Request request, String id) {
    return !request.isLimited() || id.endsWith(ownerGroup(request));
  }

  /** Throws a 403 for the session of another account. {@code id} may be empty. */
  static void check(Request request, String id) {
    if (!id.isEmpty() && !mayUse(request, id)) {
      throw request.beyondLimit("a session that it hasn't created");
    }
  }

  private static String ownerGroup(Request request) {
    byte[] account = request.caller().identity().name().getBytes(StandardCharsets.UTF_8);
    return UUID.nameUUIDFromBytes(account).toString().substring(LAST_GROUP);
  }
}
