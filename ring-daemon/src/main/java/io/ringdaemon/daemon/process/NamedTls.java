package io.ringdaemon.daemon.process;

import java.security.SecureRandom;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * Makes Java's HTTP client check a certificate against a name, although the URL has an address. A
 * server name in the client's parameters isn't enough: Java then also accepts a certificate for the
 * address, which whoever can forge an answer of DNS may have.
 */
public final class NamedTls extends SSLContextSpi {
  private final SSLContext context;
  private final String name;

  private NamedTls(SSLContext context, String name) {
    this.context = context;
    this.name = name;
  }

  /** Only for the HTTP client, which makes no sockets with it. */
  public static SSLContext of(SSLContext context, String name) {
    return new SSLContext(
        new NamedTls(context, name), context.getProvider(), context.getProtocol()) {};
  }

  /**
   * For the client's parameters, so that a server with several certificates shows the right one.
   */
  public static List<SNIServerName> serverNames(String name) {
    return List.of(new SNIHostName(name.replaceFirst("\\.$", "")));
  }

  @Override
  protected SSLEngine engineCreateSSLEngine(String address, int port) {
    return context.createSSLEngine(name, port);
  }

  @Override
  protected SSLEngine engineCreateSSLEngine() {
    return context.createSSLEngine(name, -1);
  }

  @Override
  protected SSLSocketFactory engineGetSocketFactory() {
    return context.getSocketFactory(); // the inherited methods read their parameters from it
  }

  @Override
  protected SSLServerSocketFactory engineGetServerSocketFactory() {
    return context.getServerSocketFactory();
  }

  @Override
  protected SSLSessionContext engineGetServerSessionContext() {
    return context.getServerSessionContext();
  }

  @Override
  protected SSLSessionContext engineGetClientSessionContext() {
    return context.getClientSessionContext();
  }

  @Override
  protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
    throw new UnsupportedOperationException("the context is initialized already");
  }
}
