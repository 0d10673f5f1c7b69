package io.ringdaemon.web.http;

import io.ringdaemon.text.Printable;
import java.util.List;
import java.util.Optional;

/**
 * The identity of a client.
 *
 * @param credential how the client authenticated: token, password, certificate or none
 * @param prefixes of the names that the account may use; empty if it isn't limited
 * @param whyRefused on a daemon without accounts: what this client may do, and how it gets more
 *     rights. Empty for all other clients
 */
public record Identity(
    String name, Role role, String credential, List<String> prefixes, Optional<String> whyRefused) {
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

  /** A reader of a daemon without accounts, where the answer doesn't depend on its user. */
  static final Identity NOT_ASKED = ofUser("anonymous", Role.READER, "This client may only read.");

  /**
   * A client of a daemon without accounts that comes through a proxy, whatever the proxy's user.
   */
  static final Identity FORWARDED =
      ofUser(
          "anonymous",
          Role.READER,
          "A request that comes through a proxy may only read, because this daemon has no accounts. Connect to the daemon directly. Or create accounts with \"ring-daemon init\", and send a token.");

  /** An account. */
  public Identity(String name, Role role, String credential, List<String> prefixes) {
    this(name, role, credential, prefixes, Optional.empty());
  }

  /** An identity that isn't limited. */
  public Identity(String name, Role role, String credential) {
    this(name, role, credential, List.of());
  }

  /** A user of this host, who has sent no credential. */
  public static Identity ofUser(String name, Role role, String whyRefused) {
    return new Identity(name, role, "none", List.of(), Optional.of(whyRefused));
  }

  boolean authenticated() {
    return !credential.equals("none");
  }

  /** The name for events and tables, which have limits. */
  String shownName() {
    return Printable.text(name, MAX_SHOWN_NAME, '?');
  }
}
