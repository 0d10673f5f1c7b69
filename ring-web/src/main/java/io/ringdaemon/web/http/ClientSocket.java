package io.ringdaemon.web.http;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The two ends of a connection. Remembers the client's user, because finding it is slow. */
public final class ClientSocket {
  /** Of a request that hasn't come over TCP. */
  static final ClientSocket UNKNOWN =
      new ClientSocket(new InetSocketAddress(0), new InetSocketAddress(0), List.of());

  private final InetSocketAddress server;
  private final InetSocketAddress client;
  private final List<String> serverNames; // in its certificate; none without TLS
  private @Nullable CompletionStage<Identity> user; // guarded by this

  ClientSocket(InetSocketAddress server, InetSocketAddress client, List<String> serverNames) {
    this.serverNames = serverNames;
    this.server = server;
    this.client = client;
  }

  /** Whether the connection has TLS, with a certificate for this name. */
  boolean isCertifiedAs(String host) {
    String wildcard = "*" + host.substring(Math.max(0, host.indexOf('.')));
    return serverNames.stream()
        .anyMatch(it -> it.equalsIgnoreCase(host) || it.equalsIgnoreCase(wildcard));
  }

  synchronized CompletionStage<Identity> user(LocalRights rights) {
    if (user == null) {
      user = rights.identify(server, client);
    }
    return user;
  }

  /** After a refusal, so that a user who joins the group needs no new connection. */
  synchronized void forgetUser() {
    user = null;
  }
}
