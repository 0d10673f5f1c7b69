package io.ringdaemon.web.http;

import io.ringdaemon.text.Printable;
import java.util.List;

/**
 * The identity of a client.
 *
 * @param credential how the client authenticated: token, password, certificate or none
 * @param prefixes of the names that the account may use; empty if it isn't limited
 */
public record Identity(String name, Role role, String credential, List<String> prefixes) {
  private static final int MAX_SHOWN_NAME = 64;

  /** Every client, if there are neither accounts nor {@link LocalRights}. */
  public static final Identity ANYBODY = new Identity("anonymous", Role.OPERATOR, "none");

  /**
   * A client without a credential, if {@code reader anonymous} is configured. On open routes,
   * credentials aren't checked.
   */
  static final Identity ANONYMOUS = new Identity("anonymous", Role.READER, "none");

  /** A client that isn't authenticated: it sent no valid credential, or wasn't asked for one. */
  static final Identity UNKNOWN = new Identity("unknown", Role.READER, "none");

  /** An identity that isn't limited. */
  public Identity(String name, Role role, String credential) {
    this(name, role, credential, List.of());
  }

  /** A user of this host, who has sent no credential. */
  public static Identity ofUser(String name, Role role) {
    return new Identity(name, role, "none");
  }

  boolean authenticated() {
    return !credential.equals("none");
  }

  /** The name for events and tables, which have limits. */
  String shownName() {
    return Printable.text(name, MAX_SHOWN_NAME, '?');
  }
}
