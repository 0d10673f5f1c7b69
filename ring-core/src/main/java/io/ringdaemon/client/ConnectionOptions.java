package io.ringdaemon.client;

import java.io.IOException;
import java.nio.file.Path;
import javax.net.ssl.SSLSocketFactory;

/**
 * The options with which every builder says how to reach a daemon. {@code DaemonFinder} applies
 * them. Each builder declares the methods itself, because compiled programs look for them with the
 * builder as their return type.
 *
 * @param <B> the builder
 */
interface ConnectionOptions<B> {
  /**
   * Adds a daemon, such as {@code http://127.0.0.1:7980}. The URL may have a path. The first daemon
   * should be that of this host: processes register and work only there. Others supply the view of
   * a ring while it can't be reached.
   */
  B daemon(String url);

  /** The token of an account of the daemon. To register or to work, it needs the role worker. */
  B token(String token);

  /** Trusts the certificates in this PEM file instead of those that the JVM trusts. */
  B caFile(Path pem) throws IOException;

  /** How to connect to https, for example with a client certificate. */
  B sockets(SSLSocketFactory factory);
}
