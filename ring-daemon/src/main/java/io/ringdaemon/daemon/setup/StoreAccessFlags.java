package io.ringdaemon.daemon.setup;

import static io.ringdaemon.daemon.setup.NodeSetup.quoted;

import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.Secret;
import io.ringdaemon.daemon.config.StoreSpec;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Prompt;
import io.ringdaemon.daemon.setup.ClusterStore.Access;
import io.ringdaemon.gossip.mesh.security.PemFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * The options of {@code init} and {@code attach} for a store's TLS and credentials. No secret is
 * ever the value of an option.
 */
public final class StoreAccessFlags {
  private static final String ASK = "-";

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

  public boolean isAnyGiven() {
    return usesTls() || Stream.of(user, passwordFile, tokenFile).anyMatch(Optional::isPresent);
  }

  private boolean usesTls() {
    return tls || Stream.of(ca, cert, key, serverName).anyMatch(Optional::isPresent);
  }

  /**
   * The options of a {@code kvstore} for the store at {@code url}, each as {@code PATH=YAML}. May
   * ask for a secret.
   */
  public List<String> settings(String url) {
    StoreSpec address = address(url);
    boolean isEtcd = address.store() == Store.ETCD;
    Map<Access, String> access = read(isEtcd);
    Map<String, String> options = new LinkedHashMap<>();
    options.put(
        isEtcd ? "endpoints" : "host",
        isEtcd ? NodeSetup.list(address.addresses()) : quoted(address.addresses().getFirst()));
    options.put("tls_enabled", String.valueOf(usesTls()));
    Map.of(
            "tls_ca_path",
            ca,
            "tls_cert_path",
            cert,
            "tls_key_path",
            key,
            "tls_server_name",
            serverName,
            "username",
            user)
        .forEach((option, value) -> value.ifPresent(text -> options.put(option, quoted(text))));
    String secret = access.get(isEtcd ? Access.PASSWORD : Access.TOKEN);
    if (secret != null) {
      // The daemon follows the changes of a file. A terminal or pipe can be read only once.
      Optional<String> file =
          passwordFile.or(() -> tokenFile).filter(name -> Files.isRegularFile(Path.of(name)));
      options.put(
          (isEtcd ? "password" : "acl_token") + (file.isPresent() ? "_file" : ""),
          quoted(file.orElse(secret)));
    }
    String store = address.store().word();
    List<String> settings = new ArrayList<>(List.of("store=" + store));
    options.forEach((option, value) -> settings.add(store + "." + option + "=" + value));
    return settings;
  }

  /** The message doesn't repeat the text, which may have a password in it. */
  static StoreSpec address(String text) {
    Optional<StoreSpec> address =
        StoreSpec.parse(text)
            .filter(it -> it.store() != Store.MEMBERLIST && !it.addresses().isEmpty());
    require(
        address.isPresent(),
        "Invalid --store: use etcd://HOST:PORT[,HOST:PORT...], or consul://HOST:PORT with the address of one agent. TLS and credentials have options of their own.");
    return address.orElseThrow();
  }

  ClusterStore apply(ClusterStore base, StoreSpec address) {
    Map<Access, String> access = read(address.store() == Store.ETCD);
    require(
        access.values().stream().allMatch(text -> text.length() <= ClusterStore.MAX_LENGTH),
        "A file for the store has more than 16 KiB, which the join token can't carry. Give only the certificates that this store needs.");
    return base.with(address, access);
  }

  /** Checks the options, and reads their files. */
  private Map<Access, String> read(boolean isEtcd) {
    require(cert.isPresent() == key.isPresent(), "Give both --store-cert and --store-key.");
    require(
        serverName.stream().allMatch(HostPort::isHost),
        "Invalid --store-server-name: use a host name.");
    require(
        isEtcd || (user.isEmpty() && passwordFile.isEmpty()),
        "Consul has no users: give its ACL token with --store-token-file.");
    require(
        !isEtcd || tokenFile.isEmpty(),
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
    return access;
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

  static void require(boolean met, String otherwise) {
    if (!met) {
      throw new CommandFailure(ExitCode.USAGE, otherwise);
    }
  }
}
