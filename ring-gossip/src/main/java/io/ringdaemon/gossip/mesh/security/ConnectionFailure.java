package io.ringdaemon.gossip.mesh.security;

/**
 * Why a connection failed.
 *
 * @param reason label of the metric
 * @param description for operators, shown after "no connection with ADDRESS: "; empty if they can't
 *     fix it. Never contains text from the network
 */
public record ConnectionFailure(String reason, String description) {
  private static final String AFTER_ROTATION =
      ". If one of the two has missed \"ring-daemon rotate\", run its --accept on that one instead";

  /** A failure that operators can't fix, such as invalid data. */
  public static ConnectionFailure of(String reason) {
    return new ConnectionFailure(reason, "");
  }

  /** The port of an HTTP server, perhaps that of a ring-daemon. */
  public static ConnectionFailure httpPort() {
    return new ConnectionFailure(
        "http",
        "is an HTTP port, not a gossip port: use the node's memberlist.bind_port, by default 7946");
  }

  /** A peer sends all its rings at once, which can be large. */
  public static ConnectionFailure oversized(int bytes) {
    return new ConnectionFailure(
        "oversized",
        ("its rings take more than %d MiB, too much for this daemon's memory, so they are incomplete"
                + " here: start the daemon with more, for example with JAVA_OPTS=-Xmx512m")
            .formatted(bytes >> 20));
  }

  /** See {@link PeerCheck}. */
  public static ConnectionFailure otherUser() {
    return new ConnectionFailure(
        "user",
        "runs as another user of this host: run both as one user, or give both the same"
            + " memberlist.encryption_keys_file. To let every user of this host join, set"
            + " memberlist.allow_insecure: true");
  }

  /** This node uses shared keys, the peer doesn't. */
  public static ConnectionFailure plaintextInsteadOfKeys(Side ours) {
    return new ConnectionFailure(
        "plaintext",
        (ours == Side.DIALER ? "answers" : "calls")
            + " without encryption, here memberlist.encryption_keys_file is set: set it there to the"
            + " same keys");
  }

  /** The peer uses shared keys, this node doesn't. */
  public static ConnectionFailure sealedInsteadOfPlaintext(Side ours) {
    return new ConnectionFailure(
        "encrypted",
        (ours == Side.DIALER ? "answers" : "calls")
            + " encrypted with shared keys, here there are none: set memberlist.encryption_keys_file"
            + " to the same keys");
  }

  /** The peer encrypts with a key that this node doesn't have. */
  public static ConnectionFailure unknownKey() {
    return new ConnectionFailure(
        "key",
        "encrypts with a key that is not in memberlist.encryption_keys_file here: put its key there"
            + " too, or one of these first there"
            + AFTER_ROTATION);
  }

  /** The peer doesn't have the key that this node encrypts with. */
  static ConnectionFailure ourKeyUnknown() {
    return new ConnectionFailure(
        "key",
        "does not know the first key of memberlist.encryption_keys_file here: add that key there, or"
            + " put a key first that both have"
            + AFTER_ROTATION);
  }

  /** This node uses TLS, the peer doesn't. */
  static ConnectionFailure plaintextInsteadOfTls(Side ours) {
    return new ConnectionFailure(
        "plaintext",
        (ours == Side.DIALER ? "answers" : "calls")
            + " without TLS, here memberlist.tls_enabled is true: set it there too");
  }

  /** The peer uses TLS, this node doesn't. */
  static ConnectionFailure tlsInsteadOfPlaintext(Side ours) {
    return new ConnectionFailure(
        "encrypted",
        (ours == Side.DIALER ? "answers" : "calls")
            + " with TLS, here memberlist.tls_enabled is false: set it here too");
  }
}
