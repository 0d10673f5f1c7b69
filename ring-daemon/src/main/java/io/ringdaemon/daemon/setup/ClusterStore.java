package io.ringdaemon.daemon.setup;

import static io.ringdaemon.daemon.setup.NodeSetup.quoted;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.config.Secret;
import io.ringdaemon.daemon.config.StoreSpec;
import io.ringdaemon.daemon.setup.SetupFiles.Entry;
import io.ringdaemon.daemon.setup.SetupFiles.Reader;
import io.ringdaemon.gossip.text.UnicodeText;
import io.ringdaemon.internal.StoreOption;
import io.ringdaemon.time.GoDuration;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The etcd or Consul that keeps a cluster's ring, and all that a host needs to use it. It holds the
 * texts of certificates and secrets, not their paths, so that a join token can carry it.
 *
 * @param access only the settings that are given; none is empty
 */
record ClusterStore(
    StoreSpec address,
    String prefix,
    Map<Access, String> access,
    Duration heartbeatPeriod,
    Duration heartbeatTimeout,
    Set<StoreOption> options) {
  static final String DEFAULT_PREFIX = "collectors/";

  /*
   * Each heartbeat rewrites the whole ring, so the ring must be small, and heartbeats rare:
   * see docs/stores.md, "Growth", and StoreBudgetTest.
   * The Helm chart has the same.
   */
  static final int NUM_TOKENS = 128;
  static final Duration HEARTBEAT_PERIOD = Duration.ofSeconds(20);
  static final Duration HEARTBEAT_TIMEOUT = Duration.ofMinutes(1);

  /** For etcd's {@code --auto-compaction-retention}. */
  static final Duration RETENTION = Duration.ofMinutes(10);

  /** Of a setting. It leaves room for a chain of certificates, and bounds the join token. */
  static final int MAX_LENGTH = 16 << 10;

  /** A setting with which a host proves itself to the store, or the store to the host. */
  enum Access {
    TLS("store-tls", "tls_enabled", ""),
    CA("store-ca", "tls_ca_path", "store-ca.pem"),
    CERT("store-cert", "tls_cert_path", "store-cert.pem"),
    KEY("store-key", "tls_key_path", "store-key.pem"),
    SERVER_NAME("store-server-name", "tls_server_name", ""),
    USER("store-user", "username", ""),
    PASSWORD("store-password", "password_file", "store.password"),
    TOKEN("store-token", "acl_token_file", "store.token");

    private final String field; // of the join token
    private final String option; // below kvstore.etcd or kvstore.consul
    private final String file; // empty if the option has the value itself

    Access(String field, String option, String file) {
      this.field = field;
      this.option = option;
      this.file = file;
    }
  }

  ClusterStore {
    JoinToken.require(
        "store", address.store() != Store.MEMBERLIST && !address.addresses().isEmpty());
    JoinToken.require("prefix", prefix.matches("[ -~]{0,512}"));
    Map<Access, String> given = new EnumMap<>(Access.class);
    given.putAll(access);
    given.values().removeIf(String::isEmpty);
    given.forEach((setting, text) ->
        JoinToken.require(setting.option + " (over 16 KiB)", text.length() <= MAX_LENGTH));
    access = Collections.unmodifiableMap(given);
  }

  /** For a new cluster, still without TLS and credentials. */
  static ClusterStore at(StoreSpec address, String prefix) {
    return new ClusterStore(
        address,
        prefix,
        Map.of(),
        HEARTBEAT_PERIOD,
        HEARTBEAT_TIMEOUT,
        Set.of(StoreOption.values()));
  }

  /** The store of a configured ring. Reads its files. */
  static ClusterStore of(RingConfig ring) {
    KvStoreConfig kvstore = ring.kvstore();
    Map<Access, String> access = new EnumMap<>(Access.class);
    List<String> addresses;
    if (kvstore.store() == Store.ETCD) {
      KvStoreConfig.Etcd etcd = kvstore.etcd();
      addresses = etcd.endpoints();
      access.put(Access.USER, etcd.username());
      access.put(Access.PASSWORD, etcd.secret());
      if (etcd.tlsEnabled()) {
        access.putAll(
            tls(etcd.tlsCaPath(), etcd.tlsCertPath(), etcd.tlsKeyPath(), etcd.tlsServerName()));
      }
    } else {
      KvStoreConfig.Consul consul = kvstore.consul();
      addresses = List.of(consul.host());
      access.put(Access.TOKEN, consul.secret());
      if (consul.tlsEnabled()) {
        access.putAll(
            tls(
                consul.tlsCaPath(),
                consul.tlsCertPath(),
                consul.tlsKeyPath(),
                consul.tlsServerName()));
      }
    }
    return new ClusterStore(
        new StoreSpec(kvstore.store(), addresses),
        kvstore.prefix(),
        access,
        ring.heartbeatPeriod(),
        ring.heartbeatTimeout(),
        ring.storeOptions());
  }

  /** The settings that turn TLS on. Reads the files; an empty path or name means "not given". */
  static Map<Access, String> tls(String ca, String cert, String key, String serverName) {
    Map<Access, String> access = new EnumMap<>(Access.class);
    access.put(Access.TLS, "true");
    access.put(Access.SERVER_NAME, serverName);
    Map.of(Access.CA, ca, Access.CERT, cert, Access.KEY, key)
        .forEach((setting, path) ->
            access.put(setting, path.isEmpty() ? "" : Secret.read(Path.of(path)).strip()));
    access.values().removeIf(String::isEmpty);
    return access;
  }

  /** At another address, and with {@code changed} in place of the settings that it has. */
  ClusterStore with(StoreSpec other, Map<Access, String> changed) {
    Map<Access, String> all = new EnumMap<>(Access.class);
    all.putAll(access);
    all.putAll(changed);
    return new ClusterStore(other, prefix, all, heartbeatPeriod, heartbeatTimeout, options);
  }

  /**
   * Without the options that an existing configuration lacks. It is only searched, because it may
   * be broken.
   */
  ClusterStore withOptionsOf(Path config) throws IOException {
    if (!Files.exists(config)) {
      return this;
    }
    List<String> lines =
        UnicodeText.of(Files.readAllBytes(config)).lines().map(String::strip).toList();
    Set<StoreOption> kept =
        options.stream()
            .filter(option ->
                lines.stream().anyMatch(line -> line.startsWith(option.word() + ": true")))
            .collect(Collectors.toSet());
    return new ClusterStore(address, prefix, access, heartbeatPeriod, heartbeatTimeout, kept);
  }

  boolean isEtcd() {
    return address.store() == Store.ETCD;
  }

  /** Of the ring {@code default}. */
  String key() {
    return prefix + "default";
  }

  /** Where the ring is, as {@link SetupFiles#RECORD} has it. */
  String place() {
    return address + " " + key();
  }

  /**
   * Whether another {@link #place} is this one. One common address is enough, because etcd's
   * members come and go.
   */
  boolean isAt(String place) {
    String[] words = place.split(" ", 2);
    return words.length == 2
        && words[1].equals(key())
        && StoreSpec.parse(words[0])
            .filter(other -> other.store() == address.store())
            .filter(other -> !Collections.disjoint(other.addresses(), address.addresses()))
            .isPresent();
  }

  /** Only the daemon may read them: one PEM file can hold both a certificate and its key. */
  List<Entry> files() {
    return access.entrySet().stream()
        .filter(setting -> !setting.getKey().file.isEmpty())
        .map(setting -> new Entry(setting.getKey().file, setting.getValue() + "\n", Reader.DAEMON))
        .toList();
  }

  /** The lines below {@code rings.default}, for {@link #files} in {@code dir}. */
  List<String> configuration(Path dir) {
    List<String> lines = new ArrayList<>();
    lines.add("    heartbeat_period: " + GoDuration.print(heartbeatPeriod));
    lines.add("    heartbeat_timeout: " + GoDuration.print(heartbeatTimeout));
    optionWords().forEach(option -> lines.add("    " + option + ": true"));
    lines.add("    kvstore:");
    lines.add("      store: " + address.store().word());
    lines.add("      prefix: " + quoted(prefix));
    lines.add("      " + address.store().word() + ":");
    lines.add(
        isEtcd()
            ? "        endpoints: " + NodeSetup.list(address.addresses())
            : "        host: " + quoted(address.addresses().getFirst()));
    access.forEach((setting, text) -> {
      String value = quoted(setting.file.isEmpty() ? text : dir.resolve(setting.file));
      lines.add("        " + setting.option + ": " + (setting == Access.TLS ? true : value));
    });
    return lines;
  }

  private List<String> optionWords() {
    return options.stream().sorted().map(StoreOption::word).toList();
  }

  /**
   * Its fields of the join token. Releases without the options skip unknown fields, so a token with
   * options lacks "heartbeat", which they require.
   */
  List<String> fields() {
    List<String> fields = new ArrayList<>();
    fields.add("store=" + address);
    fields.add("prefix=" + URLEncoder.encode(prefix, UTF_8));
    fields.add((options.isEmpty() ? "heartbeat=" : "period=") + GoDuration.print(heartbeatPeriod));
    if (!options.isEmpty()) {
      fields.add("options=" + String.join(",", optionWords()));
    }
    fields.add("timeout=" + GoDuration.print(heartbeatTimeout));
    access.forEach(
        (setting, text) -> fields.add(setting.field + "=" + URLEncoder.encode(text, UTF_8)));
    return fields;
  }

  /** Fails with an {@link IllegalArgumentException} if a field is missing or invalid. */
  static ClusterStore ofFields(Map<String, String> fields) {
    Map<Access, String> access = new EnumMap<>(Access.class);
    for (Access setting : Access.values()) {
      access.put(setting, URLDecoder.decode(fields.getOrDefault(setting.field, ""), UTF_8));
    }
    return new ClusterStore(
        StoreSpec.parse(fields.getOrDefault("store", ""))
            .orElseThrow(IllegalArgumentException::new),
        URLDecoder.decode(fields.getOrDefault("prefix", ""), UTF_8),
        access,
        duration(fields.getOrDefault(fields.containsKey("options") ? "period" : "heartbeat", "")),
        duration(fields.getOrDefault("timeout", "")),
        Stream.ofNullable(fields.get("options"))
            .flatMap(words -> Stream.of(words.split(",", -1)))
            .map(word -> StoreOption.valueOf(word.toUpperCase(Locale.ROOT)))
            .collect(Collectors.toSet()));
  }

  private static Duration duration(String text) {
    return GoDuration.parse(text).orElseThrow(IllegalArgumentException::new);
  }

  /** Without secrets. */
  @Override
  public String toString() {
    return (isEtcd() ? "etcd at " : "Consul at ") + String.join(", ", address.addresses());
  }
}
