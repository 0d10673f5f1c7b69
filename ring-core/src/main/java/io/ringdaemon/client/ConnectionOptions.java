package io.ringdaemon.client;

import java.io.IOException;
import java.nio.file.Path;
import javax.net.ssl.SSLSocketFactory;

/**
 * The options with which every builder says how to reach a daemon. {@code DaemonFinder} applies
 * them. Each builder declares the methods itself, because compiled programs look for them with the
 * builder as their return type. It also describes them, because Javadoc copies no comments from an
 * interface that isn't public.
 *
 * @param <B> the builder
 */
interface ConnectionOptions<B> {
  B daemon(String url);

  B token(String token);

  B caFile(Path pem) throws IOException;

  B sockets(SSLSocketFactory factory);
}
