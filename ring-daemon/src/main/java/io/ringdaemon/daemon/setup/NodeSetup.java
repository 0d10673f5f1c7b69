package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.RecommendedOption;
import io.ringdaemon.daemon.config.RecommendedOption.Scope;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.config.Secret;
import io.ringdaemon.daemon.config.SharedOptions;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.Credential;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.setup.SetupFiles.Entry;
import io.ringdaemon.daemon.setup.SetupFiles.Reader;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.ring.RingOptions;
import java.lang.module.ModuleDescriptor;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One host's part in a cluster, and the files that configure it.
 *
 * @param dir of the files; absolute
 * @param name the node's name
 * @param behindNat whether {@code address} leads to this host, but isn't one of its own
 * @param readersSignIn whether even clients on this host need a token to read
 */
record NodeSetup(
    JoinToken cluster,
    Path dir,
    Path dataDir,
    String name,
    Address address,
    boolean behindNat,
    int httpPort,
    boolean witness,
    boolean readersSignIn) {
  static final String CONFIG = "ring-daemon.yaml";
  static final String KEYS = "gossip.keys";
  static final String READER_TOKEN = "reader.token";
  static final String ACCOUNTS = "http.auth";

  /** With anonymous readers on this host. */
  NodeSetup(
      JoinToken cluster,
      Path dir,
      Path dataDir,
      String name,
      Address address,
      boolean behindNat,
      int httpPort,
      boolean witness) {
    this(cluster, dir, dataDir, name, address, behindNat, httpPort, witness, false);
  }

  NodeSetup withSignIn(boolean needed) {
    return new NodeSetup(
        cluster, dir, dataDir, name, address, behindNat, httpPort, witness, needed);
  }

  boolean votes() {
    return cluster.ring().voters().stream()
        .anyMatch(voter -> HostAddresses.standsFor(voter, address));
  }

  NodeSetup with(SharedOptions shared) {
    return new NodeSetup(
        cluster.with(shared),
        dir,
        dataDir,
        name,
        address,
        behindNat,
        httpPort,
        witness,
        readersSignIn);
  }

  NodeSetup withSeeds(List<String> seeds) {
    return new NodeSetup(
        cluster.withSeeds(seeds),
        dir,
        dataDir,
        name,
        address,
        behindNat,
        httpPort,
        witness,
        readersSignIn);
  }

  /** The addresses of the seeds but this one. */
  List<Address> otherHosts() {
    return HostAddresses.others(cluster.seeds(), address);
  }

  /** The IP address that gossip listens on. */
  String bindHost() {
    return behindNat ? anyAddress() : HostPort.host(address.host());
  }

  private String anyAddress() {
    return address.ip() instanceof Inet4Address ? "0.0.0.0" : "::";
  }

  /** Where this node's pages are. */
  String url() {
    return (cluster.openPages() ? "https://" + address.host() : "http://127.0.0.1")
        + ":"
        + httpPort;
  }

  List<Entry> files() {
    List<Entry> files = new ArrayList<>(secretEntries(cluster, readersSignIn));
    cluster.store().ifPresent(store -> files.addAll(store.files()));
    if (cluster.openPages()) {
      files.addAll(
          HostCertificate.of(dir, name, address, cluster).needed(InstantSource.system().instant()));
    }
    files.add(new Entry(CONFIG, configuration(), Reader.EVERYONE));
    return files;
  }

  static List<Entry> secretEntries(JoinToken cluster, boolean readersSignIn) {
    List<Entry> files =
        new ArrayList<>(
            new SecretFiles(cluster.secrets().key() + "\n", accounts(cluster, readersSignIn))
                .entries());
    files.addAll(SecretFiles.tokens(cluster.secrets()));
    return files;
  }

  private static String accounts(JoinToken cluster, boolean readersSignIn) {
    return SecretFiles.withReader(earlierAccounts(cluster, readersSignIn), cluster.secrets());
  }

  /** The accounts that {@code init} writes. */
  String accounts() {
    return accounts(cluster, readersSignIn);
  }

  /** What releases before 0.13.0 wrote, which had no reader's token. */
  String earlierAccounts() {
    return earlierAccounts(cluster, readersSignIn);
  }

  private static String earlierAccounts(JoinToken cluster, boolean readersSignIn) {
    return """
    # Accounts for HTTP: see docs/security.md. The tokens are in %s and %s.
    operator token operator sha256:%s
    worker   token worker   sha256:%s
    %sreader anonymous
    """
        .formatted(
            Credential.OPERATOR_FILE,
            Credential.WORKER_FILE,
            SetupFiles.sha256(cluster.secrets().operator()),
            SetupFiles.sha256(cluster.secrets().worker()),
            cluster.openPages() || readersSignIn
                ? "# To let everyone read who reaches the port:\n# "
                : "");
  }

  String configuration() {
    // Whoever writes the option is warned of too few replicas, and most clusters use none.
    boolean isDefault =
        cluster.ring().replicationFactor() == RingOptions.DEFAULT_REPLICATION_FACTOR;
    return configuration(recommended(List.of()), /* writesReplicas= */ !isDefault);
  }

  /** What earlier releases wrote, which recommended other options. */
  List<String> earlierConfigurations() {
    List<Scope> retired = new ArrayList<>(List.of(Scope.RETIRED));
    if (cluster.store().isPresent()) {
      retired.add(Scope.RETIRED_WITH_STORE);
    } else if (!cluster.ring().voters().isEmpty()) {
      retired.add(Scope.RETIRED_WITH_VOTERS);
    }
    List<RecommendedOption> byAge =
        recommended(retired).stream()
            .sorted(Comparator.comparing(it -> ModuleDescriptor.Version.parse(it.since())))
            .toList();
    return IntStream.rangeClosed(0, byAge.size())
        .mapToObj(count -> configuration(byAge.subList(0, count), /* writesReplicas= */ true))
        .toList();
  }

  private List<RecommendedOption> recommended(List<Scope> further) {
    Set<Scope> scopes = EnumSet.of(Scope.ALWAYS, Scope.NEW);
    scopes.addAll(further);
    if (cluster.store().isPresent()) {
      scopes.add(Scope.STORE);
    }
    return RecommendedOption.of(scopes);
  }

  private static List<String> block(List<RecommendedOption> options, String name) {
    List<String> lines =
        options.stream()
            .filter(it -> it.block().equals(name))
            .flatMap(it -> it.lines().stream())
            .distinct()
            .toList();
    return lines.isEmpty() ? lines : Stream.concat(lines.stream(), Stream.of("")).toList();
  }

  String seedsLine() {
    return cluster.store().isPresent()
        ? "  join_through_store: true"
        : "  join_members: " + list(cluster.seeds());
  }

  /** The options of a ring in a store come from the token, because all hosts must agree on them. */
  private String configuration(List<RecommendedOption> options, boolean writesReplicas) {
    JoinToken.RingOptions ring = cluster.ring();
    List<String> lines = new ArrayList<>();
    lines.add(
        "# Written by \"ring-daemon init\". You may edit it. All options: docs/configuration.md.");
    lines.add("node_name: " + quoted(name));
    lines.add("data_dir: " + quoted(dataDir));
    lines.addAll(block(options, ""));
    lines.add("server:");
    lines.add("  http_listen_port: " + httpPort);
    lines.add("  auth_file: " + quoted(dir.resolve(ACCOUNTS)));
    if (cluster.openPages()) {
      lines.add("  http_listen_address: " + quoted(anyAddress()));
      lines.add("  tls_cert_path: " + quoted(dir.resolve(HostCertificate.FILE)));
      lines.add("  tls_key_path: " + quoted(dir.resolve(HostCertificate.KEY_FILE)));
      if (!readersSignIn) {
        lines.add("  http_beside_https: true");
      }
    }
    lines.add("");
    lines.add("memberlist:");
    lines.add("  bind_addr: " + quoted(bindHost()));
    if (behindNat) {
      lines.add("  advertise_addr: " + quoted(HostPort.host(address.host())));
    }
    lines.add("  bind_port: " + address.port());
    lines.add(seedsLine());
    lines.add("  cluster_label: " + quoted(cluster.label()));
    lines.add("  encryption_keys_file: " + quoted(dir.resolve(KEYS)));
    lines.add("");
    lines.addAll(block(options, "pools"));
    lines.addAll(block(options, "locks"));
    lines.add("rings:");
    lines.add("  default:");
    lines.add(witness ? "    register: false" : "    num_tokens: " + ring.numTokens());
    lines.add("    key_hash: " + ring.keyHash());
    if (writesReplicas) {
      lines.add("    replication_factor: " + ring.replicationFactor());
    }
    if (cluster.store().isPresent()) {
      lines.addAll(cluster.store().get().configuration(dir));
    } else {
      lines.add("    leader_election:");
      lines.add("      voters: " + list(ring.voters()));
    }
    return String.join("\n", lines) + "\n";
  }

  static String list(List<String> values) {
    return values.stream().map(NodeSetup::quoted).collect(Collectors.joining(", ", "[", "]"));
  }

  static String quoted(Object value) {
    return JsonTree.NODES.stringNode(value.toString()).toString();
  }

  static DaemonConfig readConfig(Path dir) {
    return ConfigSources.withFolderBeside(dir.resolve(CONFIG)).resolve(Map.of());
  }

  /** A file that is missing counts as empty. */
  static SecretFiles readSecretFiles(Path dir) {
    Function<Path, String> text = file -> Files.exists(file) ? Secret.read(file) : "";
    return new SecretFiles(text.apply(dir.resolve(KEYS)), text.apply(dir.resolve(ACCOUNTS)));
  }

  /**
   * The token for a host that joins now. The hosts of {@code join_members} may all be gone, so its
   * seeds also have this host and the voters. It takes the voters from the daemon if that runs.
   */
  static JoinToken freshToken(Path dir) {
    JoinToken token = readToken(dir);
    if (token.store().isPresent()) {
      return token; // the store knows the hosts
    }
    var daemon = new LocalDaemon(readConfig(dir));
    String worker = token.secrets().worker();
    Optional<Address> own = Optional.empty();
    try {
      own = Optional.of(daemon.advertised());
      String key = token.secrets().key();
      if (daemon.greet().filter(reply -> reply.has(key)).isPresent()) {
        own = Optional.of(daemon.runningAddress(worker));
        token =
            token.with(
                token
                    .shared()
                    .withVoters(daemon.voters(worker, "default").orElse(token.ring().voters())));
      }
    } catch (CommandFailure unanswered) {
      // Use the voters of the files. A host that joins asks the running hosts for the voters
      // anyway.
    }
    List<String> hosts = new ArrayList<>(token.ring().voters());
    List<String> seeds = token.seeds();
    own.filter(Address::dialable)
        .map(address ->
            Stream.concat(hosts.stream(), seeds.stream())
                .filter(host -> HostAddresses.standsFor(host, address))
                .findFirst() // its name, if it has one
                .orElse(address.toString()))
        .ifPresent(hosts::add);
    return token.withSeedsIncluding(hosts);
  }

  /** The token for what the files in {@code dir} say now, so that it follows a rotated key. */
  static JoinToken readToken(Path dir) {
    DaemonConfig config = readConfig(dir);
    RingConfig ring = config.rings().get("default");
    String keys = config.memberlist().encryptionKeysFile();
    try {
      if (ring == null || keys.isEmpty()) {
        throw new IllegalArgumentException("it needs the ring default and shared keys");
      }
      Optional<ClusterStore> store = readStore(config, ring);
      int tokens = store.isPresent() ? ClusterStore.NUM_TOKENS : JoinToken.NUM_TOKENS;
      return new JoinToken(
          config.memberlist().clusterLabel(),
          readSecrets(dir, Path.of(keys)),
          config.memberlist().joinMembers(),
          new JoinToken.RingOptions(
              ring.keyHash().function(),
              ring.register() ? ring.numTokens() : tokens,
              ring.replicas(),
              ring.leaderElection().voters()),
          !HostPort.isLoopback(config.server().httpListenAddress()),
          store);
    } catch (IllegalArgumentException unusable) {
      throw new CommandFailure(
          ExitCode.NO, "Can't make a token from " + dir + ": " + unusable.getMessage());
    }
  }

  /** Empty if the daemons don't meet through a store. */
  private static Optional<ClusterStore> readStore(DaemonConfig config, RingConfig ring) {
    Store kind = ring.kvstore().store();
    if (!config.memberlist().joinThroughStore() || kind == Store.MEMBERLIST) {
      return Optional.empty();
    }
    if ((kind != Store.ETCD && kind != Store.CONSUL)
        || !ring.storeKey("default").equals(ring.kvstore().prefix() + "default")) {
      throw new IllegalArgumentException(
          "it needs the ring default in one store, etcd or Consul, and without the option key");
    }
    return Optional.of(ClusterStore.of(ring));
  }

  static JoinToken.Secrets readSecrets(Path dir, Path keys) {
    try {
      return new JoinToken.Secrets(
          new SecretFiles(Secret.read(keys), "").newestKey(),
          Secret.read(dir.resolve(Credential.OPERATOR_FILE)).strip(),
          Secret.read(dir.resolve(Credential.WORKER_FILE)).strip());
    } catch (IllegalArgumentException unusable) {
      throw new CommandFailure(
          ExitCode.NO,
          "Can't read the cluster's secrets: %s. Restore them with \"ring-daemon init --join --force\" and the token of another host."
              .formatted(unusable.getMessage()));
    }
  }

  /**
   * The secrets of a first cluster: those that somebody has put into {@code dir}, and otherwise new
   * ones.
   */
  static JoinToken.Secrets preparedSecrets(Path dir) {
    JoinToken.Secrets made = JoinToken.Secrets.generate();
    BinaryOperator<String> fileOr =
        (name, otherwise) ->
            Files.exists(dir.resolve(name)) ? Secret.read(dir.resolve(name)).strip() : otherwise;
    try {
      return new JoinToken.Secrets(
          new SecretFiles(fileOr.apply(KEYS, made.key()), "").newestKey(),
          fileOr.apply(Credential.OPERATOR_FILE, made.operator()),
          fileOr.apply(Credential.WORKER_FILE, made.worker()));
    } catch (IllegalArgumentException unusable) {
      throw new CommandFailure(
          ExitCode.NO,
          "Can't use the secrets in %s: %s. Make that file with \"ring-daemon keygen\", or remove it."
              .formatted(dir, unusable.getMessage()));
    }
  }
}
