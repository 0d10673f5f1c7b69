package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.Secret;
import io.ringdaemon.daemon.config.StoreSpec;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Prompt;
import io.ringdaemon.daemon.setup.ClusterStore.Access;
import io.ringdaemon.gossip.mesh.security.PemFile;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options of {@code init} for etcd and Consul. No secret is ever the value of an option. */
final class StoreFlags {
  private static final String ASK = "-";

  @Option(
      names = "--store",
      paramLabel = "URL",
      description =
          "etcd://HOST:PORT[,...] or consul://HOST:PORT. Begins a cluster there, without --hosts and voters.")
  private Optional<String> url = Optional.empty();

  @Option(
      names = "--store-prefix",
      paramLabel = "PREFIX",
      description = "Of the cluster's keys, if clusters share a store. Default: collectors/.")
  private Optional<String> prefix = Optional.empty();

  @Option(
      names = "--store-tls",
      description = "Use TLS, with the CAs that Java trusts. The next four options imply it.")
  private boolean tls;

  @Option(
      names = "--store-ca",
      paramLabel = "FILE",
      description = "The CA that signs the store's certificate, as PEM.")
  private Optional<String> ca = Optional.empty();

  @Option(
      names = "--store-cert",
      paramLabel = "FILE",
      description = "A client certificate for the store, as PEM.")
  private Optional<String> cert = Optional.empty();

  @Option(names = "--store-key", paramLabel = "FILE", description = "Its key, as PKCS #8.")
  private Optional<String> key = Optional.empty();

  @Option(
      names = "--store-server-name",
      paramLabel = "NAME",
      description = "The name in the store's certificate. Default: the host in --store.")
  private Optional<String> serverName = Optional.empty();

  @Option(names = "--store-user", paramLabel = "NAME", description = "The user in etcd.")
  private Optional<String> user = Optional.empty();

  @Option(
      names = "--store-password-file",
      paramLabel = "FILE",
      description = "File with that user's password. Default: ask for it.")
  private Optional<String> passwordFile = Optional.empty();

  @Option(
      names = "--store-token-file",
      paramLabel = "FILE",
      description = "File with Consul's ACL token, or - to ask for it.")
  private Optional<String> tokenFile = Optional.empty();

  boolean hasUrl() {
    return url.isPresent();
  }

  boolean isAnyGiven() {
    return usesTls()
        || Stream.of(url, prefix, user, passwordFile, tokenFile).anyMatch(Optional::isPresent);
  }

  private boolean usesTls() {
    return tls || Stream.of(ca, cert, key, serverName).anyMatch(Optional::isPresent);
  }

  /** The store of a new cluster. Reads the files, and may ask for a secret. */
  ClusterStore create() {
    StoreSpec address = address(url.orElseThrow());
    String given = prefix.orElse(ClusterStore.DEFAULT_PREFIX);
    String whole = given.endsWith("/") ? given : given + "/";
    require(
        whole.length() <= 200 && whole.matches("/?([\\w-][\\w.-]*/)+"),
        "Invalid --store-prefix: use names of letters, digits, '.', '_' and '-' with slashes between them, such as rings/blue/.");
    require(
        address.store() == Store.ETCD || !whole.startsWith("/"),
        "Invalid --store-prefix: keys in Consul don't begin with a slash.");
    require(
        !whole.startsWith("ring-daemon/leader/"),
        "Invalid --store-prefix: the leaders' locks are below ring-daemon/leader/.");
    return apply(ClusterStore.at(address, whole), address);
  }

  /** The store of a join token, with what this host has of its own, such as a certificate. */
  ClusterStore override(ClusterStore ofToken) {
    StoreSpec address = url.map(StoreFlags::address).orElse(ofToken.address());
    require(prefix.isEmpty(), "The token has the cluster's prefix: leave out --store-prefix.");
    require(
        address.store() == ofToken.address().store(),
        "The token's cluster is in %s: leave out --store.".formatted(ofToken));
    return apply(ofToken, address);
  }

  /** The message doesn't repeat the text, which may have a password in it. */
  private static StoreSpec address(String text) {
    Optional<StoreSpec> address =
        StoreSpec.parse(text)
            .filter(it -> it.store() != Store.MEMBERLIST && !it.addresses().isEmpty());
    require(
        address.isPresent(),
        "Invalid --store: use etcd://HOST:PORT[,HOST:PORT...], or consul://HOST:PORT with the address of one agent. TLS and credentials have options of their own.");
    return address.orElseThrow();
  }

  private ClusterStore apply(ClusterStore base, StoreSpec address) {
    require(cert.isPresent() == key.isPresent(), "Give both --store-cert and --store-key.");
    require(
        serverName.stream().allMatch(HostPort::isHost),
        "Invalid --store-server-name: use a host name.");
    require(
        base.isEtcd() || (user.isEmpty() && passwordFile.isEmpty()),
        "Consul has no users: give its ACL token with --store-token-file.");
    require(
        !base.isEtcd() || tokenFile.isEmpty(),
        "--store-token-file is for Consul. For etcd, give --store-user.");
    require(
        passwordFile.isEmpty() || user.isPresent(), "--store-password-file needs --store-user.");
    require(user.stream().noneMatch(String::isBlank), "--store-user needs a name.");
    Map<Access, String> access = new EnumMap<>(Access.class);
    if (usesTls()) {
      Stream.concat(ca.stream(), cert.stream()).map(Path::of).forEach(PemFile::certificates);
      key.map(Path::of).ifPresent(PemFile::privateKey);
      access.putAll(
          ClusterStore.tls(ca.orElse(""), cert.orElse(""), key.orElse(""), serverName.orElse("")));
    }
    if (user.isPresent()) {
      access.put(Access.USER, user.get());
      access.put(
          Access.PASSWORD, secret(passwordFile.orElse(ASK), "password", "--store-password-file"));
    }
    tokenFile.ifPresent(
        file -> access.put(Access.TOKEN, secret(file, "ACL token", "--store-token-file")));
    require(
        access.values().stream().allMatch(text -> text.length() <= ClusterStore.MAX_LENGTH),
        "A file for the store has more than 16 KiB, which the join token can't carry. Give only the certificates that this store needs.");
    return base.with(address, access);
  }

  private static String secret(String file, String what, String option) {
    Optional<String> text =
        file.equals(ASK)
            ? Prompt.secret("The store's " + what + " (not shown): ").map(String::new)
            : Optional.of(Secret.read(Path.of(file)));
    require(
        text.isPresent(),
        "There is no terminal to ask for the %s: give %s=FILE.".formatted(what, option));
    String secret = text.orElseThrow().strip();
    require(
        secret.lines().count() == 1,
        "The store's %s must be one line, and not empty: check %s.".formatted(what, option));
    return secret;
  }

  private static void require(boolean met, String otherwise) {
    if (!met) {
      throw new CommandFailure(ExitCode.USAGE, otherwise);
    }
  }
}
