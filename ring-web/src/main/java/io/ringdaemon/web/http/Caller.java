package io.ringdaemon.web.http;

import java.util.List;

/**
 * The client of a connection, and its identity once it is authenticated.
 *
 * @param address of the client, without its port
 * @param certificate names in the client's certificate, the subject's first; empty without one
 * @param besideTls whether the client uses plain HTTP on a port that also serves HTTPS
 */
public record Caller(
    String address,
    List<String> certificate,
    boolean besideTls,
    ClientSocket socket,
    Identity identity) {
  public Caller {
    certificate = List.copyOf(certificate);
  }

  Caller withIdentity(Identity newIdentity) {
    return new Caller(address, certificate, besideTls, socket, newIdentity);
  }

  /** Whether the client runs on this host. */
  boolean isLocal() {
    return address.startsWith("127.") || address.equals("0:0:0:0:0:0:0:1") || address.equals("::1");
  }

  /** Whether the client may read without an account, because it uses plain HTTP on this host. */
  boolean isLocalReader() {
    return besideTls && isLocal();
  }

  /** For logs and events: {@code alice (operator) from 10.0.0.7}, or the address alone. */
  String text() {
    return identity.authenticated()
        ? "%s (%s) from %s".formatted(identity.shownName(), identity.role().word(), address)
        : address;
  }
}
