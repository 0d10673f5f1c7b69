package io.ringdaemon.daemon.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringdaemon.daemon.config.SharedOptions;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.disk.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Changes the files of a host, and can undo that. It knows an edited file by {@link #RECORD}, which
 * says what {@code init} last wrote. Secrets are never readable by others, not even briefly.
 */
final class SetupFiles {
  /**
   * The cluster's label and seeds, and the SHA-256 of each file: docs/dev/formats.md, "The join
   * token".
   */
  static final String RECORD = "init.state";

  private static final String CLUSTER = "cluster";
  private static final String SEEDS = "seeds";
  private static final String SHARED = "shared";
  private static final String STORE = "store";
  private static final String RETIRED = "retired";
  private static final String SIGN_IN = "sign-in";
  private static final int MAX_RETIRED = 32;
  private static final String OLD_DATA = "before-init-";
  private static final Pattern OPTION = Pattern.compile("(?m)(?:^ *|[{,] *)([a-z_]+):(?= +\\S)");

  /** Who may read a file, beside the user who runs {@code init}. */
  enum Reader {
    OWNER,
    DAEMON,
    WORKERS,
    EVERYONE,

    /** Whoever may read the file that is replaced. Its edits may have secrets. */
    AS_BEFORE
  }

  record Entry(String name, String text, Reader reader) {}

  private interface Step {
    void run() throws IOException;
  }

  private final Installation installation;
  private final Path dir;
  private final Map<String, String> recorded = new TreeMap<>();
  private final Deque<Step> undo = new ArrayDeque<>();
  private final List<String> notes = new ArrayList<>();
  private final List<Path> replaced = new ArrayList<>();

  SetupFiles(Installation installation) throws IOException {
    this.installation = installation;
    dir = installation.dir();
    if (Files.exists(dir.resolve(RECORD))) {
      read(dir.resolve(RECORD))
          .lines()
          .map(line -> line.split(" ", 2))
          .filter(words -> words.length == 2)
          .forEach(words -> recorded.put(words[0], words[1]));
    }
  }

  boolean isSetUp() {
    return recorded.containsKey(CLUSTER);
  }

  void requireSetUp() {
    if (!isSetUp()) {
      throw new CommandFailure(ExitCode.NO, "\"ring-daemon init\" hasn't set up " + dir + ".");
    }
  }

  /** The ring's options as {@code init} last wrote them. */
  Optional<SharedOptions> shared() {
    return SharedOptions.decode(recorded.getOrDefault(SHARED, "").getBytes(UTF_8));
  }

  /** Whether {@code init} has left out anonymous readers. */
  boolean readersSignIn() {
    return recorded.containsKey(SIGN_IN);
  }

  boolean hasRotated() {
    return recorded.containsKey(RETIRED);
  }

  /** Whether a rotation has removed this key. */
  boolean isRetired(String key) {
    return recorded.getOrDefault(RETIRED, "").contains(sha256(key));
  }

  /** The label with which this host was set up; empty if it wasn't. */
  String label() {
    return recorded.getOrDefault(CLUSTER, "");
  }

  /** The seeds with which this host was set up. */
  List<String> seeds() {
    String seeds = recorded.getOrDefault(SEEDS, "");
    return seeds.isEmpty() ? List.of() : List.of(seeds.split(",", -1));
  }

  /** Whether this host was set up for a cluster in this store, and under this key. */
  boolean wasSetUpWith(ClusterStore store) {
    return store.isAt(recorded.getOrDefault(STORE, ""));
  }

  /** Whether this host was set up for this cluster, or has been given its label since. */
  boolean belongsTo(JoinToken cluster) throws IOException {
    Path config = dir.resolve(NodeSetup.CONFIG);
    String label =
        "(?m)^\\s+cluster_label: *[\"']?" + Pattern.quote(cluster.label()) + "[\"']?\\s*$";
    return cluster.label().equals(label())
        || (isSetUp()
            && Files.exists(config)
            && Pattern.compile(label).matcher(read(config)).find());
  }

  /**
   * Those of {@code wanted} that have to be written. Without {@code force}, an edited file is kept
   * if {@code init} has nothing new for it, and is a failure otherwise.
   */
  List<Entry> changes(List<Entry> wanted, boolean force) throws IOException {
    List<Entry> changes = new ArrayList<>();
    List<String> edited = new ArrayList<>();
    for (Entry entry : wanted) {
      Path file = dir.resolve(entry.name);
      String last = recorded.getOrDefault(entry.name, "");
      if (!Files.exists(file)) {
        changes.add(entry);
        continue;
      }
      String text = read(file);
      if (!isSetUp() && text.replaceAll("(?m)^#.*", "").strip().equals(entry.text.strip())) {
        changes.add(entry); // a prepared secret, which needs the right owner and mode
        continue;
      }
      if (text.equals(entry.text)) {
        continue;
      }
      if (force || sha256(text).equals(last) || installation.isDefault(text)) {
        changes.add(entry);
      } else if (!sha256(entry.text).equals(last)) {
        edited.add(file.toString());
      }
    }
    if (!edited.isEmpty()) {
      throw new CommandFailure(
          ExitCode.NO,
          "Somebody has edited %s. To replace that, add --force."
              .formatted(String.join(", ", edited)));
    }
    return changes;
  }

  void write(NodeSetup node, List<Entry> changes) throws IOException {
    JoinToken cluster = node.cluster();
    if (!Files.exists(dir)) {
      Files.createDirectories(
          dir, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      undo.push(() -> Files.delete(dir));
    }
    for (Entry entry : changes) {
      keepCopy(entry);
      write(entry);
      recorded.put(entry.name, sha256(entry.text));
    }
    recorded.put(CLUSTER, cluster.label());
    recorded.compute(SIGN_IN, (key, before) -> node.readersSignIn() ? "true" : null);
    String seeds = cluster.store().isPresent() ? "" : String.join(",", cluster.seeds());
    recorded.putIfAbsent(SEEDS, seeds);
    if (changes.stream().anyMatch(entry -> entry.name.equals(NodeSetup.CONFIG))) {
      recorded.put(SEEDS, seeds);
      recorded.remove(STORE);
      cluster.store().ifPresent(store -> recorded.put(STORE, store.place()));
      recorded.put(SHARED, new String(cluster.shared().encode(), UTF_8));
    }
    writeRecord();
  }

  /**
   * If an edited file began as one of the {@code earlier} texts, it counts as an edit of {@code
   * present}. So an upgrade alone doesn't make {@code init} ask for {@code --force}.
   */
  void equate(String name, List<String> earlier, String present) throws IOException {
    if (earlier.stream()
        .map(SetupFiles::sha256)
        .anyMatch(recorded.getOrDefault(name, "")::equals)) {
      acceptEdits(name, present);
    }
  }

  /** If the file is edited, it counts as an edit of {@code present}. */
  void acceptEdits(String name, String present) throws IOException {
    Path file = dir.resolve(name);
    if (Files.exists(file) && !sha256(read(file)).equals(recorded.get(name))) {
      recorded.put(name, sha256(present));
    }
  }

  /** Writes files without making them count as unedited. */
  void write(List<Entry> entries) throws IOException {
    for (Entry entry : entries) {
      write(entry);
    }
  }

  /** Makes these texts count as what {@code init} last wrote. */
  void record(List<Entry> entries) throws IOException {
    entries.forEach(entry -> recorded.put(entry.name, sha256(entry.text)));
    writeRecord();
  }

  /** {@code secrets}: what {@code init} would write from now on. */
  void recordRotation(List<Entry> secrets, List<String> removedKeys) throws IOException {
    recorded.put(
        RETIRED,
        Stream.concat(
                removedKeys.stream().map(SetupFiles::sha256),
                Stream.of(recorded.getOrDefault(RETIRED, "").split(",", -1)))
            .filter(hash -> !hash.isEmpty())
            .limit(MAX_RETIRED)
            .collect(Collectors.joining(",")));
    record(secrets);
  }

  private void writeRecord() throws IOException {
    var record = new StringBuilder();
    recorded.forEach((name, value) -> record.append(name + " " + value + "\n"));
    write(new Entry(RECORD, record.toString(), Reader.OWNER));
  }

  private void write(Entry entry) throws IOException {
    Path file = dir.resolve(entry.name);
    Path next = Files.createTempFile(dir, entry.name, ".new"); // only its owner can read it
    undo.push(() -> Files.deleteIfExists(next));
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      Path old = Files.createTempFile(dir, entry.name, ".old");
      Files.delete(old);
      Files.createLink(old, file); // so that programs that run never miss the file
      undo.push(() -> Files.deleteIfExists(old));
      replaced.add(old);
      undo.push(() -> AtomicFile.rename(old, file));
    } else {
      undo.push(() -> Files.deleteIfExists(file));
    }
    AtomicFile.replace(
        file,
        next,
        entry.text.getBytes(UTF_8),
        written -> {
          if (entry.reader == Reader.AS_BEFORE) {
            copyRights(file, written);
          } else {
            installation.permit(written, entry.reader);
          }
        });
  }

  private static void copyRights(Path from, Path to) throws IOException {
    PosixFileAttributes rights = Files.readAttributes(from, PosixFileAttributes.class);
    PosixFileAttributeView view = Files.getFileAttributeView(to, PosixFileAttributeView.class);
    view.setOwner(rights.owner());
    view.setGroup(rights.group());
    view.setPermissions(rights.permissions());
  }

  /**
   * Keeps the file that an entry replaces, unless nothing would be lost. A link has the same
   * rights.
   */
  private void keepCopy(Entry entry) throws IOException {
    Path file = dir.resolve(entry.name);
    String text = Files.exists(file) ? read(file) : entry.text;
    if (text.strip().equals(entry.text.strip()) || installation.isDefault(text)) {
      return;
    }
    if (entry.name.equals(NodeSetup.CONFIG)) {
      noteChanges(text, entry.text);
    }

    Path copy;
    int number = 0;
    do {
      copy = dir.resolve(entry.name + "." + OLD_DATA + ++number);
    } while (Files.exists(copy) && !read(copy).equals(text));
    if (!Files.exists(copy)) {
      Path link = Files.createLink(copy, file);
      undo.push(() -> Files.delete(link));
    }
    notes.add("The old %s is kept as %s.".formatted(entry.name, copy.getFileName()));
  }

  /** Shows no value of the old file, because it may be a secret. */
  private void noteChanges(String old, String text) {
    Set<String> before = Set.copyOf(old.lines().toList());
    text.lines()
        .filter(line -> !before.contains(line) && !line.isBlank() && !line.endsWith(":"))
        .forEach(line -> notes.add("Set " + line.strip()));
    OPTION
        .matcher(old)
        .results()
        .map(it -> it.group(1))
        .distinct()
        .filter(name -> !text.contains(name + ":"))
        .forEach(name -> notes.add("Removed " + name));
  }

  /** What has changed in files that existed, for the operator. */
  List<String> notes() {
    return List.copyOf(notes);
  }

  /**
   * Empties the data directory into a folder within it. What a daemon has stored alone or in
   * another cluster must not reach this one: its table of jobs could replace the cluster's.
   */
  void setDataAside() throws IOException {
    Path data = installation.dataDir();
    if (!Files.isDirectory(data)) {
      return;
    }
    List<Path> stored = stored(data);
    Path aside = Files.createTempDirectory(data, OLD_DATA);
    undo.push(() -> Files.delete(aside));
    for (Path file : stored) {
      move(file, aside.resolve(file.getFileName()));
    }
    AtomicFile.syncFolder(aside);
    AtomicFile.syncFolder(data);
    undo.push(() -> {
      for (Path file : stored(data)) {
        delete(file);
      }
    });
  }

  private static List<Path> stored(Path data) throws IOException {
    try (Stream<Path> files = Files.list(data)) {
      return files
          .filter(file -> !file.getFileName().toString().matches(OLD_DATA + ".*|lost\\+found"))
          .toList();
    }
  }

  private static void delete(Path file) throws IOException {
    if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
      for (Path below : stored(file)) {
        delete(below);
      }
    }
    Files.delete(file);
  }

  private void move(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    undo.push(() -> Files.move(to, from, StandardCopyOption.ATOMIC_MOVE));
  }

  /** Deletes the files that were replaced. */
  void commit() throws IOException {
    undo.clear();
    for (Path old : replaced) {
      Files.delete(old);
    }
  }

  /** Undoes every change. If data was set aside, the daemon must not run. */
  void rollBack() throws IOException {
    while (!undo.isEmpty()) {
      undo.pop().run();
    }
  }

  private static String read(Path file) throws IOException {
    return new String(Files.readAllBytes(file), UTF_8);
  }

  static String sha256(String text) {
    return sha256(text.getBytes(UTF_8));
  }

  static String sha256(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("every JDK has SHA-256", impossible);
    }
  }
}
