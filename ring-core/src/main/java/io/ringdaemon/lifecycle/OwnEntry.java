package io.ringdaemon.lifecycle;

import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.model.InstanceDesc.Restart;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.time.World;
import io.ringdaemon.token.TokenGenerator;
import io.ringdaemon.token.Tokens;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * The entry that an instance writes about itself. Address, zone and versions come from the
 * configuration, even if others have overwritten them. The registration time is kept as it is in
 * the ring, even if it is 0. The instance gets a new one if the entry has disappeared, and when it
 * claims tokens after waiting without any.
 *
 * <p>Confined to the loop. Remembers the tokens and the read-only flag that were written last.
 */
final class OwnEntry {
  private final World world;
  private final LifecyclerConfig config;
  private final TokenGenerator generator;
  private final Map<Long, Long> versions;
  private Tokens remembered = Tokens.NONE;
  private ReadOnly readOnly = ReadOnly.NEVER;
  private long savedLevel;
  private Optional<Map<String, String>> settings = Optional.empty();
  private String failingCheck = "";
  private Optional<Restart> restart = Optional.empty();
  private long firstPut = Long.MAX_VALUE;
  private Tokens lastPut = Tokens.NONE;

  OwnEntry(World world, LifecyclerConfig config, TokenGenerator generator) {
    this.world = world;
    this.config = config;
    this.generator = generator;
    versions = new TreeMap<>(config.versions());
    versions.put(InstanceDesc.RING_DAEMON, ProtocolLevel.latest().number());
  }

  /** Restores what was saved before the restart. A time in the future becomes the current time. */
  void remember(SavedInstance saved) {
    long now = world.now().getEpochSecond();
    long updated = saved.readOnly().updated();
    remembered = saved.tokens();
    savedLevel = saved.protocolLevel();
    settings = saved.settings();
    readOnly = new ReadOnly(saved.readOnly().on(), updated < 0 || updated > now ? now : updated);
  }

  void remember(Tokens tokens) {
    remembered = tokens;
  }

  /** Whether these are tokens that this instance had before its restart. */
  boolean hasSaved(Tokens tokens) {
    return !tokens.isEmpty() && tokens.ints().allMatch(remembered::contains);
  }

  /** Whether an earlier process of this release had the instance in the ring. */
  boolean wasInRingWithThisRelease() {
    return ProtocolLevel.latest().isSupportedBy(savedLevel);
  }

  boolean hasSavedTokens() {
    return !remembered.isEmpty();
  }

  /**
   * Whether the instance's tokens never left the ring, so that they needn't be observed: an earlier
   * process left its entry ACTIVE, and no other entry claims one of them. The entry must have this
   * address and the saved tokens, unless it announces this node's restart: a container can return
   * with a new address and an empty disk.
   */
  boolean canResume(RingDesc ring) {
    boolean announced = predecessorsRestart(ring).isPresent();
    Tokens tokens =
        in(ring)
            .filter(entry -> entry.state() == InstanceState.ACTIVE)
            .filter(entry -> announced || entry.addr().equals(config.addr()))
            .filter(entry -> announced || entry.tokens().equals(remembered))
            .map(InstanceDesc::tokens)
            .orElse(Tokens.NONE);
    return tokens.size() == config.numTokens()
        && ring.entries().stream()
            .filter(other -> !other.id().equals(config.instanceId()))
            .allMatch(other -> other.tokens().ints().noneMatch(tokens::contains));
  }

  /**
   * Whether the instance must not take keys yet: it is unhealthy, and no earlier process has left
   * its entry ACTIVE.
   */
  boolean mustWait(RingDesc ring) {
    return !failingCheck.isEmpty()
        && in(ring).filter(entry -> entry.state() == InstanceState.ACTIVE).isEmpty();
  }

  /** The tokens in its entry, unless they are all saved. */
  Tokens unsaved(RingDesc ring) {
    return in(ring).map(InstanceDesc::tokens).filter(its -> !hasSaved(its)).orElse(Tokens.NONE);
  }

  /** The restart that an earlier process of this node has announced in the entry. */
  Optional<Restart> predecessorsRestart(RingDesc ring) {
    return in(ring)
        .filter(entry -> !isOurs(entry))
        .map(InstanceDesc::origin)
        .filter(origin -> origin.node().name().equals(config.node().name()))
        .flatMap(Origin::restart);
  }

  /** The ring as if the process that announced a restart had stopped for good. */
  RingDesc withoutPredecessorsRestart(RingDesc ring) {
    if (predecessorsRestart(ring).isEmpty()) {
      return ring;
    }
    InstanceDesc entry = in(ring).orElseThrow();
    return config.unregisterOnShutdown()
        ? ring.without(entry.id())
        : ring.with(
            entry
                .withState(InstanceState.LEAVING)
                .withOrigin(new Origin(entry.origin().node(), entry.origin().failingCheck()))
                .withTimestamp(ring.timestampFor(entry.id(), world.now()), entry.sequence() + 1));
  }

  /** Sets them for the next save. Returns whether that is a change. */
  boolean settings(Map<String, String> next) {
    boolean differs = !settings.equals(Optional.of(next));
    settings = Optional.of(next);
    return differs;
  }

  /** What must be saved for the next start. */
  SavedInstance toSave() {
    return new SavedInstance(remembered, readOnly, ProtocolLevel.latest().number(), settings);
  }

  /** The flag in the ring, or the last known one if the ring has lost it. */
  ReadOnly readOnlyIn(RingDesc ring) {
    return in(ring).map(InstanceDesc::readOnly).orElse(ReadOnly.NEVER).orLater(readOnly);
  }

  Optional<InstanceDesc> in(RingDesc ring) {
    return ring.instance(config.instanceId());
  }

  /** Adopts the flag from the ring. Returns whether it has changed. */
  boolean readOnlyChanged(RingDesc ring) {
    ReadOnly before = readOnly;
    readOnly = readOnlyIn(ring);
    return !readOnly.equals(before);
  }

  /** Whether this process wrote the entry. */
  boolean isOurs(InstanceDesc entry) {
    return entry.origin().node().equals(config.node()) || isOursButForOrigin(entry);
  }

  /**
   * Programs that store a whole ring as one value drop the fields they don't know. Such an entry is
   * still ours if it has our address and tokens and was written since this process started. The
   * next heartbeat restores the fields.
   */
  private boolean isOursButForOrigin(InstanceDesc entry) {
    return !entry.origin().known()
        && entry.timestamp() >= firstPut
        && entry.addr().equals(config.addr())
        && entry.tokens().ints().allMatch(lastPut::contains);
  }

  /** Why the instance's health check fails, for the next write; empty if it passes. */
  void failingCheck(String why) {
    failingCheck = why;
  }

  String failingCheck() {
    return failingCheck;
  }

  /** Sets a component for the next write; 0 removes it. Returns whether that is a change. */
  boolean version(long component, long value) {
    Long before = value == 0 ? versions.remove(component) : versions.put(component, value);
    return (before == null ? 0 : before) != value;
  }

  /** The announcement for the next write. */
  void restart(Optional<Restart> announced) {
    restart = announced;
  }

  Optional<Restart> restart() {
    return restart;
  }

  private Origin origin() {
    return new Origin(config.node(), failingCheck, restart);
  }

  /** The ring without this instance, unless another process has taken over the entry. */
  RingDesc removedFrom(RingDesc ring) {
    return in(ring).filter(entry -> entry.origin().known() && !isOurs(entry)).isPresent()
        ? ring
        : ring.without(config.instanceId());
  }

  /** The ring without the entry that this process wrote. */
  RingDesc withoutOurs(RingDesc ring) {
    return in(ring).filter(this::isOurs).isPresent() ? ring.without(config.instanceId()) : ring;
  }

  /**
   * The tokens in its entry. If it has none, the saved ones that are free: a newcomer leaves tokens
   * to the instance that has them, even if it would win a conflict.
   */
  Tokens kept(RingDesc ring) {
    Tokens claimed = in(ring).map(InstanceDesc::tokens).orElse(Tokens.NONE);
    return claimed.isEmpty() ? freeSavedTokens(ring) : claimed;
  }

  /** Whether other instances hold some of the saved tokens. */
  boolean othersHoldSavedTokens(RingDesc ring) {
    return freeSavedTokens(ring).size() < remembered.size();
  }

  private Tokens freeSavedTokens(RingDesc ring) {
    Set<Integer> taken =
        ring.entries().stream()
            .filter(other -> !other.id().equals(config.instanceId()))
            .filter(other -> other.state() != InstanceState.LEAVING)
            .flatMapToInt(other -> other.tokens().ints())
            .filter(remembered::contains)
            .boxed()
            .collect(Collectors.toSet());
    return remembered.filter(token -> !taken.contains(token));
  }

  /** Adds or removes random tokens until their number is the configured one. */
  Tokens completed(RingDesc ring, Tokens kept) {
    int missing = config.numTokens() - kept.size();
    return missing < 0 ? trimmed(kept) : withMore(ring, kept, missing);
  }

  private Tokens trimmed(Tokens kept) {
    List<Integer> shuffled = new ArrayList<>(kept.ints().boxed().toList());
    for (int i = shuffled.size() - 1; i > 0; i--) {
      Collections.swap(shuffled, i, world.chance().nextInt(i + 1));
    }
    return Tokens.ofInts(shuffled.subList(0, config.numTokens()));
  }

  /** Adds {@code count} new tokens that no instance claims. */
  Tokens withMore(RingDesc ring, Tokens owned, int count) {
    int[] claimed = // sorted, because asking each entry for each token takes seconds in large rings
        ring.entries().stream().flatMapToInt(entry -> entry.tokens().ints()).sorted().toArray();
    IntPredicate taken = token -> owned.contains(token) || Arrays.binarySearch(claimed, token) >= 0;
    return owned.plus(generator.generate(count, taken));
  }

  /** The entry as it should be. The same object as in the ring if that is correct. */
  private InstanceDesc wanted(RingDesc ring, InstanceState state, Tokens tokens) {
    InstanceDesc base = in(ring).filter(this::isOurs).orElseGet(() -> newEntry(ring));
    // Shuffle shards with a lookback take the registration for the time when keys moved.
    boolean getsKeys = !tokens.isEmpty() && in(ring).filter(OwnEntry::hasWaited).isPresent();
    InstanceDesc wanted =
        InstanceDesc.of(base.id(), config.addr(), config.zone())
            .withState(state)
            .withTokens(tokens)
            .withRegistered(getsKeys ? world.now().getEpochSecond() : base.registered())
            .withReadOnly(readOnlyIn(ring))
            .withVersions(versions)
            .withOrigin(origin())
            .withUnknown(base.unknown());
    return base.sameButForHeartbeat(wanted) ? base : wanted;
  }

  private static boolean hasWaited(InstanceDesc entry) {
    return entry.ofRingDaemon()
        && entry.state() != InstanceState.ACTIVE
        && entry.tokens().isEmpty();
  }

  /** Whether the entry in the ring is correct in this phase. */
  boolean isWritten(RingDesc ring, Phase at) {
    return in(ring)
        .filter(entry -> entry.sameButForHeartbeat(wanted(ring, at.state(), at.claimed())))
        .isPresent();
  }

  /** The ring with the correct entry, with a timestamp that replaces the old one. */
  RingDesc put(RingDesc ring, InstanceState state, Tokens tokens) {
    InstanceDesc entry = wanted(ring, state, tokens);
    long timestamp = ring.timestampFor(entry.id(), world.now());
    firstPut = Math.min(firstPut, timestamp);
    lastPut = tokens;
    return ring.with(
        entry.withTimestamp(
            timestamp, ring.entry(entry.id()).map(InstanceDesc::sequence).orElse(0L) + 1));
  }

  /** The same, with the read-only flag changed at the current time. */
  RingDesc putReadOnly(RingDesc ring, Phase at, boolean on) {
    RingDesc put = put(ring, at.state(), at.claimed());
    return in(put)
        .map(entry -> put.with(entry.withReadOnly(entry.readOnly().changed(on, world.now()))))
        .orElse(put);
  }

  private InstanceDesc newEntry(RingDesc ring) {
    Optional<InstanceDesc> before = in(ring);
    return InstanceDesc.of(config.instanceId(), config.addr(), config.zone())
        .withRegistered(before.map(InstanceDesc::registered).orElse(world.now().getEpochSecond()))
        .withOrigin(origin());
  }
}
