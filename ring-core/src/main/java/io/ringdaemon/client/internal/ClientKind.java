package io.ringdaemon.client.internal;

import java.net.InetAddress;
import java.net.Proxy;
import java.net.Socket;

/** Who connects to a daemon. This is all that differs in how they connect. */
public enum ClientKind {
  /** A program with the client library. */
  APPLICATION,

  /** A command of ring-daemon. */
  COMMAND;

  /**
   * A header line, or nothing. A daemon takes a registration with this agent for one that has no
   * data to hand over, so an application must not send it.
   */
  String userAgent() {
    return this == COMMAND ? "User-Agent: ring-daemon\r\n" : "";
  }

  /** Commands ignore Java's proxy settings. */
  Socket newSocket() {
    return this == COMMAND ? new Socket(Proxy.NO_PROXY) : new Socket();
  }

  /**
   * Whether the daemon's certificate must name the host of {@code url}. On this host it may name
   * only the address that other hosts use. A command accepts that only if the URL itself says
   * loopback, and not with the default TLS settings of the JVM.
   */
  boolean checksName(DaemonUrl url, InetAddress connected, boolean defaultTls) {
    return this == COMMAND ? defaultTls || !url.isLocal() : !connected.isLoopbackAddress();
  }
}
