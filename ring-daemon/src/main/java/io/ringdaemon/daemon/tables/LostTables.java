package io.ringdaemon.daemon.tables;

import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.disk.FileFacts;
import io.ringdaemon.daemon.disk.KeptFiles;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.daemon.warnings.KeptFileWarnings;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.replica.Message.Summary;
import io.ringdaemon.internal.Heap;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.http.Router;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Knows whether a table that this daemon has set aside is lost for the whole cluster. A snapshot
 * would then lack its data.
 *
 * <p>A loss is <i>repaired</i> once a peer says that it has kept that table since before the loss,
 * because peers merge their tables when they meet. Repairs are saved, so the peer may be off later.
 * A table that others have replaced is never repaired. Any loss ends when the operator removes the
 * kept file.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> those of {@link KeptFiles}, and {@link
 * #MAX_ASKED} questions a second for each loss.
 */
public final class LostTables implements Feature {
  private static final String TOPIC = "lost-tables";
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_ASKED = 5;
  private static final Pattern MESSAGE = Pattern.compile("([?!]) (\\S+) (\\d{1,18})");
  private static final String TOO_OLD = ".unused";

  /** {@code time}: when the kept file was last modified, in Unix milliseconds. */
  private record Loss(String table, Path kept, long time) {
    String id() {
      return table + " " + time;
    }
  }

  private final NodeContext node;
  private final List<String> tables;
  private final CheckedLines savedRepairs;
  private final List<String> repairs = new ArrayList<>(); // confined to the loop
  private final Set<Loss> losses = new CopyOnWriteArraySet<>(); // those that aren't repaired
  private boolean asks; // confined to the loop
  private volatile boolean stopped;

  /** Must come after the files with the names in {@code tables} are opened. Blocks. */
  public LostTables(NodeContext node, List<String> tables) {
    this.node = node;
    this.tables = tables;
    this.savedRepairs = new CheckedLines(node.dataDir(), node.dataDir().resolve("repaired-tables"));
    List<String> repaired = savedRepairs.read();
    node.dataDir().kept().listenToUnused(file -> onUnused(FileFacts.name(file)));
    for (String table : tables) {
      for (Path kept : setAside(table)) {
        Loss loss = new Loss(table, kept, FileFacts.modified(kept));
        if (repaired.contains(loss.id())) {
          repairs.add(loss.id());
        } else {
          losses.add(loss);
        }
      }
    }
    node.gossip().ifPresent(gossip -> node.world().loop().execute(() -> start(gossip)));
  }

  /** Old locks are judged only when the peers are known. On the disk's thread. */
  private void onUnused(String table) {
    tooOld(table).forEach(kept -> losses.add(new Loss(table, kept, FileFacts.modified(kept))));
    node.gossip().ifPresent(gossip -> node.world().loop().execute(() -> beginAsking(gossip)));
  }

  private Stream<Path> tooOld(String table) {
    return Stream.of(node.dataDir().resolve(table + TOO_OLD))
        .filter(file -> table.endsWith(".locks") && hasKeys(file));
  }

  private List<Path> setAside(String table) {
    Stream<Path> damaged =
        kept(KeptFiles.Kind.DAMAGED)
            .filter(file -> FileFacts.name(file).matches(Pattern.quote(table) + "(\\.damaged.*)?"));
    return Stream.concat(damaged, tooOld(table)).toList();
  }

  private Stream<Path> kept(KeptFiles.Kind kind) {
    return node.dataDir().kept().all().stream()
        .filter(it -> it.kind() == kind)
        .map(KeptFiles.Kept::file);
  }

  private static boolean hasKeys(Path file) {
    try {
      return Files.size(file) > Heap.FOR_LIMITS / 8
          || RingValue.LOCKS.codec().decode(Files.readAllBytes(file)).keys("").stream()
              .anyMatch(key -> !key.isTombstone());
    } catch (IOException | MalformedValueException missingOrUseless) {
      return false;
    }
  }

  /** The kept files of the losses that no peer has repaired. */
  public List<Path> files() {
    return Stream.concat(losses.stream().map(Loss::kept), kept(KeptFiles.Kind.REPLACED))
        .filter(Files::exists)
        .toList();
  }

  private void start(Gossip gossip) {
    Courier courier = gossip.store().courier();
    courier.receive(
        TOPIC,
        (from, message) -> received(courier, from, new String(message, StandardCharsets.UTF_8)));
    beginAsking(gossip);
  }

  private void beginAsking(Gossip gossip) {
    if (!asks) {
      ask(gossip, 0);
    }
  }

  /** Asks the peers from this position on. */
  private void ask(Gossip gossip, long position) {
    asks = !stopped && !losses.isEmpty();
    if (!asks) {
      return;
    }
    node.answers().execute(() -> losses.removeIf(loss -> Files.notExists(loss.kept)));
    List<Peer> peers = gossip.mesh().peers().stream().filter(it -> it.state().reachable()).toList();
    for (int i = 0; i < Math.min(MAX_ASKED, peers.size()); i++) {
      NodeLife peer = peers.get(Math.floorMod(position + i, peers.size())).id();
      losses.forEach(loss -> send(gossip.store().courier(), peer, "? " + loss.id()));
    }
    node.world().loop().after(INTERVAL, () -> ask(gossip, position + MAX_ASKED));
  }

  private void received(Courier courier, NodeLife from, String text) {
    Matcher message = MESSAGE.matcher(text);
    if (stopped || !message.matches()) {
      return;
    }
    String id = text.substring(message.start(2));
    if (message.group(1).equals("?")) {
      if (hasKept(message.group(2), Long.parseLong(message.group(3)))) {
        send(courier, from, "! " + id);
      }
    } else if (losses.removeIf(loss -> loss.id().equals(id))) {
      repairs.add(id);
      var _ = savedRepairs.write(repairs); // if it fails, the next start asks again
    }
  }

  private boolean hasKept(String table, long since) {
    return tables.contains(table)
        && losses.stream().noneMatch(loss -> loss.table.equals(table))
        && (node.dataDir().hadAtStart(table) || node.self().life() < since);
  }

  private static void send(Courier courier, NodeLife to, String text) {
    courier.send(to, TOPIC, text.getBytes(StandardCharsets.UTF_8));
  }

  /** {@link KeptFileWarnings} reports the other losses. */
  @Override
  public Optional<Summary> summary() {
    List<Finding> problems =
        losses.stream()
            .filter(loss -> loss.kept.toString().endsWith(TOO_OLD))
            .map(loss ->
                new Finding(
                    ProblemCode.DATA_SET_ASIDE,
                    Finding.Level.WARNING,
                    "old keys",
                    "This daemon was off for too long to use its saved keys, and no other host has brought them back. They are in %s."
                        .formatted(loss.kept),
                    "Clients don't find those keys.",
                    "To use them, stop the daemon, copy that file to %s, and start it. In any case, then delete the file."
                        .formatted(loss.table)))
            .toList();
    return problems.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Saved keys", "/docs/locks.md", problems));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    stopped = true;
    return CompletableFuture.completedFuture(null);
  }
}
