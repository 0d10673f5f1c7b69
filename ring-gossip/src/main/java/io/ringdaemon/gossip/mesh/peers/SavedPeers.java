package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.NetworkServices;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads and saves what a {@link PeerMemory} remembers, off the loop. Saves at most every 5 s, and
 * only after a change; a failed save is logged and repeated. Confined to the loop.
 */
final class SavedPeers {
  private static final long MIN_INTERVAL = Duration.ofSeconds(5).toNanos();
  private static final Logger LOG = LoggerFactory.getLogger(SavedPeers.class);

  private final World world;
  private final NetworkServices network;
  private final PeerMemory memory;
  private boolean dirty;
  private boolean busy;
  private boolean failing;
  private long lastSave;

  SavedPeers(World world, NetworkServices network, PeerMemory memory) {
    this.world = world;
    this.network = network;
    this.memory = memory;
  }

  /** Loads what was saved and passes it on, on the loop. Passes nothing if it can't be read. */
  void load(Consumer<PeerMemory.Saved> then) {
    offLoop(() -> {
      PeerMemory.Saved loaded = read();
      world.loop().execute(() -> then.accept(loaded));
    });
  }

  void changed() {
    dirty = true;
  }

  /** Saves if something changed and the last save isn't too recent. Must be called regularly. */
  void save(Supplier<PeerMemory.Saved> current) {
    long now = world.nanoTime();
    if (!dirty || busy || now - lastSave < MIN_INTERVAL) {
      return;
    }
    dirty = false;
    busy = true;
    lastSave = now;
    PeerMemory.Saved saved = current.get();
    offLoop(() -> {
      String failure = trySave(saved);
      world.loop().execute(() -> onSaved(failure));
    });
  }

  /** Returns why {@code saved} could not be saved, or an empty text. */
  private String trySave(PeerMemory.Saved saved) {
    try {
      memory.save(saved);
      return "";
    } catch (RuntimeException e) {
      return String.valueOf(e.getMessage());
    }
  }

  /** A failed save is repeated after the usual pause, and logged once. */
  private void onSaved(String failure) {
    busy = false;
    dirty |= !failure.isEmpty();
    if (!failure.isEmpty() && !failing) {
      LOG.warn("The peers can't be saved for the next start, which is tried again: {}", failure);
    }
    failing = !failure.isEmpty();
  }

  private PeerMemory.Saved read() {
    try {
      PeerMemory.Saved saved = memory.load();
      return new PeerMemory.Saved(
          saved.cluster(),
          saved.addresses().stream().filter(text -> Address.canonical(text).isPresent()).toList(),
          saved.names(),
          saved.seeds(),
          saved.former(),
          saved.identities());
    } catch (RuntimeException e) {
      LOG.warn(
          "The saved peers can't be read, so this node goes on without them: {}", e.getMessage());
      return PeerMemory.Saved.NOTHING;
    }
  }

  private void offLoop(Runnable task) {
    try {
      network
          .blocking()
          .execute(() -> {
            try {
              task.run();
            } catch (RejectedExecutionException e) {
              LOG.debug("the loop ended meanwhile", e);
            }
          });
    } catch (RejectedExecutionException e) {
      busy = false;
      LOG.warn("There are too many blocking tasks.", e);
    }
  }
}
