package io.ringdaemon.ring;

import io.ringdaemon.kv.SharedList;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.SortedTokens;
import io.ringdaemon.token.HashFunction;
import io.ringdaemon.token.TokenRanges;
import io.ringdaemon.token.Tokens;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A ring at one moment, as one node sees it: its instances, their health, and who owns which keys.
 *
 * <p>A key's owner is the instance with the first token strictly greater than the key. Lookups give
 * the same answers as dskit's (docs/dev/reference/rings.md). {@link #ownersPacked} is the fastest:
 * it reads the answer from a table, and reports if the table doesn't cover the case.
 *
 * <p><b>Threading:</b> immutable; any thread. <b>Bounds:</b> 16 bytes per token in addition to the
 * tokens. Views with the same tokens share them; each such view needs less than 1 KB.
 */
public final class Ring {
  private final RingOptions options;
  private final Supplier<String> version;
  private final Instant asOf;
  private final SharedList<Instance> instances;
  private final Topology topology;
  private final StateBits states;
  private @Nullable KeyOwners lookup; // created on first use in a subring; the race is harmless
  private @Nullable Holders holders; // created on first use, too

  private Ring(
      RingOptions options,
      Supplier<String> version,
      Instant asOf,
      SharedList<Instance> instances,
      Topology topology,
      StateBits states,
      @Nullable KeyOwners lookup) {
    this.options = options;
    this.version = version;
    this.asOf = asOf;
    this.instances = instances;
    this.topology = topology;
    this.states = states;
    this.lookup = lookup;
  }

  /**
   * A view of instances sorted by id. {@code version} is their hash. If two instances own the same
   * token, only one of them counts ({@code TokenConflicts}).
   */
  public static Ring of(
      RingOptions options, String version, Instant asOf, List<Instance> instances) {
    return of(options, () -> version, asOf, instances);
  }

  static Ring of(
      RingOptions options, Supplier<String> version, Instant asOf, List<Instance> instances) {
    return of(options, version, asOf, instances, Topology.sort(instances));
  }

  /** The same for instances whose tokens are sorted already. */
  static Ring of(
      RingOptions options,
      Supplier<String> version,
      Instant asOf,
      List<Instance> all,
      SortedTokens tokens) {
    Roster roster = Roster.of(all, options.zoneAware());
    TokenIndex index = TokenIndex.of(tokens, roster, options.replicationFactor() <= 3);
    return of(options, version, asOf, all, roster, index);
  }

  private static Ring of(
      RingOptions options,
      Supplier<String> version,
      Instant asOf,
      List<Instance> all,
      Roster roster,
      TokenIndex index) {
    SharedList<Instance> instances = SharedList.of(all);
    StateBits states = StateBits.of(all);
    KeyOwners lookup = new KeyOwners(options, roster, index, states);
    Topology topology = Topology.of(options, roster, index);
    return new Ring(options, version, asOf, instances, topology, states, lookup);
  }

  /**
   * The next view of this ring, made of instances sorted by id. It shares with this one what hasn't
   * changed, so it costs little if only states or health differ. If a few instances join, leave or
   * change their tokens, these are merged into the sorted ones.
   */
  public Ring next(String version, Instant asOf, List<Instance> all) {
    return next(() -> version, asOf, all);
  }

  @SuppressWarnings("ReferenceEquality") // only objects that are new can differ
  Ring next(Supplier<String> version, Instant asOf, List<Instance> all) {
    Roster roster = roster().isOf(all) ? roster() : Roster.of(all, options.zoneAware());
    Optional<TokenIndex> index =
        TokenChange.between(this, all).flatMap(change -> index().with(change, roster));
    if (index.isEmpty()) {
      return of(options, version, asOf, all);
    }
    if (roster != roster()) {
      return of(options, version, asOf, all, roster, index.get());
    }
    SharedList<Instance> changed = instances;
    StateBits bits = states;
    for (int i = 0; i < all.size(); i++) {
      Instance was = instances.get(i);
      Instance is = all.get(i);
      if (was != is) {
        bits = bits.with(i, was, is);
        changed = changed.with(i, is);
      }
    }
    return with(version, asOf, changed, bits, index.get());
  }

  /**
   * A new view with the same ids and zones, in which other properties of the instances have
   * changed.
   */
  Ring with(
      Supplier<String> version,
      Instant asOf,
      SharedList<Instance> instances,
      StateBits states,
      TokenIndex index) {
    boolean sameTokens = index == topology.index();
    KeyOwners same =
        states == this.states && sameTokens
            ? lookup()
            : new KeyOwners(options, topology.roster(), index, states);
    Topology now = sameTokens ? topology : Topology.of(options, topology.roster(), index);
    return new Ring(options, version, asOf, instances, now, states, same);
  }

  /** The same view with another hash of keys. */
  Ring withKeyHash(HashFunction hash) {
    return new Ring(options.withKeyHash(hash), version, asOf, instances, topology, states, lookup);
  }

  /**
   * A view of some instances, given by their ascending ordinals in {@link #instances()}. Keeps
   * version and time. Cheap, because its tokens are sorted only when they are needed.
   */
  public Ring subring(int[] ordinals) {
    SharedList<Instance> some = at(ordinals);
    return new Ring(
        options, version, asOf, some, Topology.later(options, some), StateBits.of(some), null);
  }

  /**
   * The same, reusing the sorted tokens of {@code earlier}, which must have been made from the same
   * ordinals of a view with the same ids and tokens.
   */
  public Ring subring(int[] ordinals, Ring earlier) {
    SharedList<Instance> some = at(ordinals);
    return new Ring(options, version, asOf, some, earlier.topology, StateBits.of(some), null);
  }

  private SharedList<Instance> at(int[] ordinals) {
    Instance[] some = new Instance[ordinals.length];
    for (int i = 0; i < ordinals.length; i++) {
      some[i] = instances.get(ordinals[i]);
    }
    return SharedList.of(List.of(some));
  }

  public String name() {
    return options.name();
  }

  public RingOptions options() {
    return options;
  }

  /** Hash of the entries without heartbeats. Equal on all nodes that have the same entries. */
  public String version() {
    return version.get();
  }

  /** Wall time of the node that made this view. */
  public Instant asOf() {
    return asOf;
  }

  /** All instances, sorted by id. The position in this list is an instance's ordinal. */
  public List<Instance> instances() {
    return instances;
  }

  SharedList<Instance> sharedInstances() {
    return instances;
  }

  StateBits states() {
    return states;
  }

  TokenIndex index() {
    return topology.index();
  }

  Roster roster() {
    return topology.roster();
  }

  private KeyOwners lookup() {
    KeyOwners known = lookup;
    if (known == null) {
      known = new KeyOwners(options, topology.roster(), topology.index(), states);
      lookup = known;
    }
    return known;
  }

  /**
   * Index of the token that owns {@code key} (a raw 32-bit pattern), among all tokens in unsigned
   * order: the first one strictly greater, or the first of all. The ring must have tokens.
   */
  public int successor(int key) {
    return index().successor(key);
  }

  /** Ordinal in {@link #instances()} of the owner of the token at {@code tokenIndex}. */
  public int ownerOf(int tokenIndex) {
    return index().ordinal(tokenIndex);
  }

  public Optional<Instance> instance(String id) {
    int ordinal = roster().ordinal(id);
    return ordinal < 0 ? Optional.empty() : Optional.of(instances.get(ordinal));
  }

  public boolean hasInstance(String id) {
    return roster().ordinal(id) >= 0;
  }

  /**
   * The position of an instance in {@link #instances()}.
   *
   * @throws UnknownInstanceException there is no such instance
   */
  public int ordinal(String id) {
    int ordinal = roster().ordinal(id);
    if (ordinal < 0) {
      throw new UnknownInstanceException(name(), id);
    }
    return ordinal;
  }

  /**
   * Whether an instance of another program has a fresh heartbeat, or there is none. Otherwise they
   * may all be running, and their heartbeats don't arrive here or are turned off.
   */
  public boolean hearsOtherPrograms() {
    boolean others = false;
    for (Instance instance : instances) {
      if (!instance.desc().ofRingDaemon()) {
        if (instance.health().well()) {
          return true;
        }
        others = true;
      }
    }
    return !others;
  }

  /** Zones that have an instance, sorted. Includes the empty zone if an instance has none. */
  public List<String> zones() {
    return roster().zones();
  }

  public int tokenCount() {
    return index().size();
  }

  public int instanceCount() {
    return instances.size();
  }

  public int countInZone(String zone) {
    int count = 0;
    for (Instance instance : instances) {
      count += instance.zone().equals(zone) ? 1 : 0;
    }
    return count;
  }

  /** The place of a text key on this ring, as the raw 32-bit pattern that lookups take. */
  public int tokenOf(String key) {
    return options.keyHash().tokenOf(key);
  }

  /**
   * The instances to ask about {@code key} (a raw 32-bit pattern).
   *
   * @throws EmptyRingException no instance owns a token
   * @throws TooFewHealthyInstancesException less than a quorum of its owners can serve
   */
  public ReplicationSet owners(int key, Operation operation) {
    return lookup().set(key, operation, instances);
  }

  /**
   * The instances that handle {@code key} now, its owner first. None if no instance is ACTIVE and
   * healthy.
   */
  public List<Instance> liveOwners(int key) {
    try {
      return owners(key, Operation.LIVE).instances();
    } catch (EmptyRingException | TooFewHealthyInstancesException nobody) {
      return List.of();
    }
  }

  /**
   * The first {@code count} healthy ACTIVE instances for {@code key}, whatever the ring's number of
   * replicas is. They are in different zones as long as there are enough. Fewer if the ring has
   * fewer; none if no instance serves.
   */
  public List<Instance> liveOwners(int key, int count) {
    if (count < 1) {
      throw new IllegalArgumentException("the number of owners must be 1 or more, not " + count);
    }
    return holders().owners(key, count);
  }

  /**
   * The instances that store {@code key} now: its {@link #liveOwners(int)}, and the healthy JOINING
   * instances that will be owners. In ring order; may be empty.
   */
  public List<Instance> holders(int key) {
    return holders().of(key);
  }

  private Holders holders() {
    Holders known = holders;
    if (known == null) {
      known = Holders.now(this);
      holders = known;
    }
    return known;
  }

  /** The keys whose {@link #holders(int)} include the instance; none if it is unknown. */
  public TokenRanges heldRanges(String id) {
    return hasInstance(id) ? holders().ranges(ordinal(id)) : TokenRanges.NONE;
  }

  /**
   * The instances to ask about {@code key}, up to three, in a form that {@link PackedOwners} reads.
   * Takes nanoseconds and allocates nothing. Instances that can't serve are left out.
   *
   * <p>Returns {@link PackedOwners#NONE} if there are more than three replicas or 65,534 instances,
   * if an owner's state extends the set, or if there is no quorum. {@link #owners(int, Operation,
   * Owners)} handles these cases.
   *
   * @throws EmptyRingException no instance owns a token
   */
  public long ownersPacked(int key, Operation operation) {
    return lookup().packed(key, operation);
  }

  /**
   * The same for any ring and operation. Writes the owners into {@code into} and returns how many
   * can serve. {@link Owners#quorum} tells whether they are enough; this method doesn't throw if
   * they aren't.
   *
   * @throws EmptyRingException no instance owns a token
   */
  public int owners(int key, Operation operation, Owners into) {
    return lookup().find(key, operation, into, instances);
  }

  /**
   * All instances that can serve, with or without tokens. All of them must answer.
   *
   * @throws EmptyRingException there are no instances
   */
  public ReplicationSet allHealthy(Operation operation) {
    return WholeRing.allHealthy(this, operation);
  }

  /**
   * The instances to ask for the content of the whole ring. In a zone-aware ring, a zone with an
   * instance that can't serve is left out completely.
   *
   * @throws EmptyRingException no instance owns a token
   * @throws TooFewHealthyInstancesException too many instances, or zones, can't serve
   */
  public ReplicationSet replicationSetForOperation(Operation operation) {
    return options.zoneAware()
        ? WholeRing.byZones(this, operation)
        : WholeRing.byInstances(this, operation);
  }

  /**
   * The keys of which an instance has a replica while all instances are ACTIVE and healthy. {@link
   * #heldRanges} takes states and health into account.
   *
   * @throws UnknownInstanceException there is no such instance
   */
  public TokenRanges tokenRanges(String id) {
    return Holders.atRest(this).ranges(ordinal(id));
  }

  /** Share of the circle each instance owns, 0..1, in the order of {@link #instances()}. */
  public double[] shares() {
    long[] owned = index().owned();
    double[] shares = new double[owned.length];
    for (int i = 0; i < owned.length; i++) {
      shares[i] = (double) owned[i] / Tokens.CIRCLE;
    }
    return shares;
  }

  /** All tokens in order with their owners, for drawing ({@link Arc}). */
  public List<Arc> arcs() {
    List<Arc> arcs = new ArrayList<>(index().size());
    for (int i = 0; i < index().size(); i++) {
      long start = index().token(i == 0 ? index().size() - 1 : i - 1);
      arcs.add(new Arc(start, index().token(i), instances.get(index().ordinal(i))));
    }
    return arcs;
  }

  /** The arcs of one instance in order; none if it is unknown. */
  public List<Arc> arcs(String id) {
    int ordinal = roster().ordinal(id);
    List<Arc> arcs = new ArrayList<>();
    for (int i = 0; i < index().size(); i++) {
      if (index().ordinal(i) == ordinal) {
        long start = index().token(i == 0 ? index().size() - 1 : i - 1);
        arcs.add(new Arc(start, index().token(i), instances.get(ordinal)));
      }
    }
    return arcs;
  }

  /**
   * The leader that programs using dskit would elect, the owner of key 0: the first ACTIVE instance
   * clockwise from 0. Health doesn't matter, nor whether a ring-daemon keeps the instance.
   */
  public Optional<Instance> lowestTokenOwner() {
    for (int step = 0; step < index().size(); step++) {
      Instance instance =
          instances.get(index().ordinal((index().successor(0) + step) % index().size()));
      if (instance.state() == InstanceState.ACTIVE) {
        return Optional.of(instance);
      }
    }
    return Optional.empty();
  }

  /** The part of the circle from {@code start} to just before {@code end}, and its owner. */
  public record Arc(long start, long end, Instance owner) {
    /** How many keys it holds. */
    public long length() {
      return end > start ? end - start : end - start + Tokens.CIRCLE;
    }

    /** Its part of all keys, 0..1. */
    public double share() {
      return (double) length() / Tokens.CIRCLE;
    }
  }
}
