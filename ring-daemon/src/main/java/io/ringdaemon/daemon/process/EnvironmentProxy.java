package io.ringdaemon.daemon.process;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Chooses a proxy from the variables {@code https_proxy}, {@code http_proxy} and {@code no_proxy},
 * in lower or upper case. Java itself reads none of them. Loopback is never reached through a
 * proxy.
 */
final class EnvironmentProxy extends ProxySelector {
  private static final Pattern RANGE = Pattern.compile("([0-9a-f.:]+)/(\\d{1,3})");

  /** {@code authorization}: the value of the header, if the proxy's URL has a user. */
  record Server(String host, int port, Optional<String> authorization) {}

  private final Map<String, String> environment;

  EnvironmentProxy(Map<String, String> environment) {
    this.environment = environment;
  }

  /** Throws {@code IllegalArgumentException} if the variable for this URL can't be used. */
  Optional<Server> of(URI target) {
    String name = target.getScheme().toLowerCase(Locale.ROOT) + "_proxy";
    String value = variable(name);
    return value.isEmpty() || isExempt(target)
        ? Optional.empty()
        : Optional.of(server(name, value));
  }

  private String variable(String name) {
    return environment
        .getOrDefault(name, environment.getOrDefault(name.toUpperCase(Locale.ROOT), ""))
        .strip();
  }

  /** The message leaves out the value, which may have a password. */
  private static Server server(String name, String value) {
    var unusable = new IllegalArgumentException(name + " must be http://[USER:PASSWORD@]HOST:PORT");
    URI url;
    try {
      url = new URI(value.contains("://") ? value : "http://" + value);
    } catch (URISyntaxException malformed) {
      throw unusable;
    }
    if (url.getHost() == null || !"http".equalsIgnoreCase(url.getScheme())) {
      throw unusable;
    }
    return new Server(
        url.getHost(),
        url.getPort() < 0 ? 80 : url.getPort(),
        Optional.ofNullable(url.getUserInfo())
            .map(user -> user.getBytes(StandardCharsets.UTF_8))
            .map(user -> "Basic " + Base64.getEncoder().encodeToString(user)));
  }

  private boolean isExempt(URI target) {
    String host = target.getHost().toLowerCase(Locale.ROOT).replaceAll("[\\[\\]]", "");
    String exempt = "localhost,127.0.0.0/8,::1/128," + variable("no_proxy");
    return Stream.of(exempt.toLowerCase(Locale.ROOT).split("[,\\s]+"))
        .anyMatch(entry -> matches(entry, host, target.getPort()));
  }

  /** An entry is "*", a range of addresses, or a host, which includes the names below it. */
  private static boolean matches(String entry, String host, int port) {
    Matcher range = RANGE.matcher(entry);
    if (range.matches()) {
      return inRange(host, range.group(1), Integer.parseInt(range.group(2)));
    }
    String name = entry.replaceAll("^\\*?\\.|:" + port + "$|[\\[\\]]", "");
    return name.equals("*") || host.equals(name) || host.endsWith("." + name);
  }

  private static boolean inRange(String host, String first, int bits) {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    byte[] start = NetUtil.createByteArrayFromIpAddressString(first);
    if (address == null || start == null || address.length != start.length) {
      return false;
    }
    return new BigInteger(1, address).xor(new BigInteger(1, start)).bitLength()
        <= 8 * address.length - bits;
  }

  @Override
  public List<Proxy> select(URI target) {
    return List.of(
        of(target)
            .map(it ->
                new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved(it.host, it.port)))
            .orElse(Proxy.NO_PROXY));
  }

  @Override
  public void connectFailed(URI target, SocketAddress proxy, IOException failure) {
    // There is no other proxy to try, and the request reports the failure.
  }
}
