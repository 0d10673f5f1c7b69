package io.ringdaemon.lifecycle;

import io.ringdaemon.lifecycle.Phase.Active;
import io.ringdaemon.lifecycle.Phase.Leaving;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Takes an instance out of its ring: writes LEAVING, waits until the other nodes have seen that,
 * stops the heartbeats, and removes the entry unless the configuration keeps it. If LEAVING can't
 * be written, the next step follows anyway. If the entry can't be removed, leaving fails. For a
 * restart it leaves the entry ACTIVE instead. Confined to the loop.
 */
final class Departure {
  /** How long the instance is shown as LEAVING. */
  private static final Duration LEAVING_TIME = Duration.ofMillis(300);

  /**
   * How long gossip gets to spread the announcement of a restart. That one peer has it isn't
   * enough: any node that hears the goodbye first moves the keys for a moment.
   */
  private static final Duration ANNOUNCING_TIME = Duration.ofSeconds(1);

  private final LifecycleContext context;
  private final Runnable stopHeartbeats;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private boolean begun;
  private boolean removing;

  Departure(LifecycleContext context, Runnable stopHeartbeats) {
    this.context = context;
    this.stopHeartbeats = stopHeartbeats;
  }

  boolean begun() {
    return begun;
  }

  /** Whether its entry is no longer needed in the ring. */
  boolean removing() {
    return removing;
  }

  CompletionStage<Void> done() {
    return done;
  }

  /**
   * Leaves without having registered. If the first write is in progress, it is undone. So is an
   * earlier process's announcement of a restart, once the ring is {@code known}.
   */
  void beginUnregistered(CompletionStage<?> known) {
    begun = true;
    OwnEntry own = context.own();
    known.thenRun(() -> {
      boolean announced = own.predecessorsRestart(context.watcher().desc()).isPresent();
      if (announced || context.writer().busy()) {
        context
            .writer()
            .write(
                ring -> own.withoutPredecessorsRestart(own.withoutOurs(ring)),
                announced ? ring -> endAfterGossip() : ring -> end(null),
                this::end);
      } else {
        end(null);
      }
    });
  }

  /** Restarts without having registered. The entry stays as it is, and so does its grace. */
  void restartUnregistered() {
    begun = true;
    end(null);
  }

  /** Writes the entry a last time, with the announcement. If that fails, it looks like a crash. */
  void restart(Active active) {
    begun = true;
    stopHeartbeats.run();
    context
        .writer()
        .write(
            ring -> context.own().put(ring, InstanceState.ACTIVE, claimed(ring, active)),
            ring -> endAfterGossip(),
            failure -> {
              report("could not announce its restart", failure);
              end(failure);
            });
  }

  void begin(Leaving leaving) {
    begun = true;
    context.own().restart(Optional.empty());
    context
        .writer()
        .write(
            ring -> context.own().put(ring, InstanceState.LEAVING, claimed(ring, leaving)),
            ring -> {
              context.status().become(leaving.holding(claimed(ring, leaving)));
              removeLater();
            },
            failure -> {
              report("could not be shown as LEAVING", failure);
              removeLater();
            });
  }

  /**
   * The tokens in the ring. A write that was in progress when leaving began may have changed them.
   */
  private Tokens claimed(RingDesc ring, Phase phase) {
    return context
        .own()
        .in(ring)
        .filter(context.own()::isOurs)
        .map(InstanceDesc::tokens)
        .orElse(phase.claimed());
  }

  private void endAfterGossip() {
    Duration wait = context.liveness().replacesHeartbeats() ? ANNOUNCING_TIME : Duration.ZERO;
    context.world().loop().after(wait, () -> end(null));
  }

  private void removeLater() {
    context.world().loop().after(LEAVING_TIME, this::remove);
  }

  private void remove() {
    removing = true;
    stopHeartbeats.run();
    if (!context.config().unregisterOnShutdown()) {
      end(null);
      return;
    }
    context
        .writer()
        .write(
            context.own()::removedFrom,
            ring -> end(null),
            failure -> {
              report("could not be removed", failure);
              end(failure);
            });
  }

  private void end(@Nullable Throwable failure) {
    context.status().stopSaving();
    if (context.status().phase() instanceof Leaving leaving) {
      context.status().become(leaving.gone());
    }
    if (failure == null) {
      done.complete(null);
    } else {
      done.completeExceptionally(failure);
    }
  }

  private void report(String what, Throwable failure) {
    context.journal().accept("leaving", what + ": " + failure);
  }
}
