package io.ringdaemon.member;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.lifecycle.Lifecycler;
import io.ringdaemon.lifecycle.SavedInstance;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The settings that decide who owns a key, such as {@code key_hash}, on a host whose configuration
 * leaves them out. A new host takes them from the ring, and saves them with its tokens.
 *
 * <p>A setting of a new host is <i>open</i>: the host uses the default, and announces that others
 * shouldn't follow it. The setting is decided, once and for all, when one of these happens:
 *
 * <ul>
 *   <li>All running daemons that have decided it agree. The host takes their value.
 *   <li>None has decided it, and the host is ACTIVE beside another instance. It keeps the default,
 *       so that a later host with another value can't move the keys of a working cluster.
 * </ul>
 *
 * <p>Tokens that were saved without settings have the defaults, so an upgrade moves no key. An
 * observer saves nothing, so its settings stay open and keep following the ring.
 *
 * <p><b>Threading:</b> confined to the loop, except for {@link #isLoaded}.
 */
final class AdoptedSettings {
  private static final String OPEN = "open";

  /**
   * One setting, with its values as text.
   *
   * @param name in the file of tokens
   * @param announced the value that an instance of a daemon uses; empty if it has no say
   * @param use returns false for a value that only a later release knows
   */
  record Setting(
      String name,
      String fallback,
      Function<Instance, Optional<String>> announced,
      Predicate<String> use) {
    /** In an instance's {@code versions}, it is 1 while the setting is open. */
    long component() {
      return InstanceDesc.OPEN_SETTING << 32 | Integer.toUnsignedLong(Hashes.scattered(name));
    }
  }

  private final String selfId;
  private final Supplier<Ring> ring;
  private final @Nullable Lifecycler lifecycler;
  private final Map<String, String> values = new TreeMap<>(); // as they are saved
  private final List<Setting> open = new ArrayList<>();
  private boolean hasOlderTokens;
  private volatile boolean loaded;

  AdoptedSettings(String selfId, Supplier<Ring> ring, @Nullable Lifecycler lifecycler) {
    this.selfId = selfId;
    this.ring = ring;
    this.lifecycler = lifecycler;
    this.loaded = lifecycler == null;
    if (lifecycler != null) {
      lifecycler.onSavedData(this::load);
    }
  }

  private void load(SavedInstance saved) {
    saved.settings().ifPresent(values::putAll);
    hasOlderTokens = saved.settings().isEmpty() && !saved.tokens().isEmpty();
    loaded = true;
  }

  /** Whether the saved settings are in use. Any thread. */
  boolean isLoaded() {
    return loaded;
  }

  /** If the configuration has {@code written} it, removing it there later means the default. */
  void add(Setting setting, boolean written) {
    if (lifecycler == null) {
      begin(setting, written);
    } else {
      lifecycler.onSavedData(saved -> begin(setting, written));
    }
  }

  /** For a setting that earlier releases didn't save: their tokens keep the default. */
  void addUnlessUpgraded(Setting setting, boolean written) {
    if (lifecycler != null) {
      lifecycler.onSavedData(saved -> {
        if (!saved.tokens().isEmpty()) {
          values.putIfAbsent(setting.name, setting.fallback);
        }
      });
    }
    add(setting, written);
  }

  private void begin(Setting setting, boolean written) {
    String saved = values.getOrDefault(setting.name, hasOlderTokens ? setting.fallback : OPEN);
    if (written) {
      save(setting, setting.fallback);
    } else if (!saved.equals(OPEN) && setting.use.test(saved)) {
      save(setting, saved);
    } else {
      open.add(setting);
      save(setting, OPEN);
      check();
    }
  }

  private void save(Setting setting, String value) {
    values.put(setting.name, value);
    if (lifecycler != null) {
      lifecycler.saveSettings(Map.copyOf(values));
      lifecycler.publish(setting.component(), value.equals(OPEN) ? 1 : 0);
    }
  }

  boolean hasOpen() {
    return !open.isEmpty();
  }

  /** Must be called after each change of the ring, but not by one of its listeners. */
  void check() {
    for (Setting setting : List.copyOf(open)) {
      Optional<String> value = decide(setting).filter(setting.use);
      if (value.isPresent() && lifecycler != null) {
        open.remove(setting);
        save(setting, value.get());
      }
    }
  }

  private Optional<String> decide(Setting setting) {
    List<Instance> running =
        ring.get().instances().stream()
            .filter(it -> !it.health().down() && it.state() != InstanceState.LEAVING)
            .filter(it -> !it.desc().ofRingDaemon() || setting.announced.apply(it).isPresent())
            .toList();
    Set<String> decided =
        running.stream()
            .filter(it -> it.desc().ofRingDaemon() && !it.id().equals(selfId))
            .filter(it -> !it.desc().versions().containsKey(setting.component()))
            .flatMap(it -> setting.announced.apply(it).stream())
            .collect(Collectors.toSet());
    if (!decided.isEmpty()) {
      return decided.stream().findAny().filter(any -> decided.size() == 1);
    }
    List<String> active =
        running.stream()
            .filter(it -> it.state() == InstanceState.ACTIVE)
            .map(Instance::id)
            .toList();
    return Optional.of(setting.fallback)
        .filter(any -> active.size() > 1 && active.contains(selfId));
  }
}
