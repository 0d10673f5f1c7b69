package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.peers.Member;
import io.ringdaemon.gossip.mesh.peers.RoundTrips;
import io.ringdaemon.gossip.mesh.scalecube.link.Handshake;
import io.ringdaemon.gossip.mesh.scalecube.link.Link;
import io.ringdaemon.gossip.mesh.scalecube.link.Links;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.proto.Probe;
import io.ringdaemon.proto.ProbeReply;
import io.ringdaemon.proto.SwimMember;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Asks a member whether it is alive, itself or through other peers, the <i>helpers</i>. The answer
 * comes from the peer's loop, so a blocked process doesn't answer. Also used for the engine's
 * pings. Confined to the loop. <b>Bounds:</b> 1,000 open probes.
 */
public final class Probes {
  private static final int MAX_OPEN = 1_000;
  private static final int HELPERS = 3;

  /** Up to this number all are asked, because only one of them may reach the member. */
  private static final int FEW_HELPERS = 7;

  /** The member at {@code address} has answered a helper. */
  public record IndirectAnswer(String address, String memberId, boolean canRelay) {}

  private record PeerReply(Hello from, ProbeReply reply) {}

  private record PendingProbe(
      String address, Probe probe, Consumer<Optional<PeerReply>> answer, Loop.Timer timer) {
    boolean isTestOf(String member) {
      return address.equals(member) && probe.getForTest() && probe.getAddress().isEmpty();
    }
  }

  private final World world;
  private final Links links;
  private final RoundTrips roundTrips;
  private final ObjLongConsumer<String> onAnswer;
  private final Runnable onReplaced;
  private final Map<Long, PendingProbe> open = new HashMap<>();
  private final Map<String, String> lastHelpers = BoundedMap.lru(Mesh.MAX_MEMBERS); // by address
  private String lastHelperOfAny = "";

  /**
   * @param onAnswer gets the address of a peer that has answered for itself, and when it was asked
   * @param onReplaced is called when {@link #probeAnew} has closed connections
   */
  public Probes(
      World world,
      Links links,
      RoundTrips roundTrips,
      ObjLongConsumer<String> onAnswer,
      Runnable onReplaced) {
    this.onAnswer = onAnswer;
    this.onReplaced = onReplaced;
    this.world = world;
    this.links = links;
    this.roundTrips = roundTrips;
  }

  /** Completes with whether this process of a peer answers. */
  public CompletionStage<Boolean> probe(NodeLife peer, String address, Duration timeout) {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    probe(
        address,
        timeout,
        hello -> answer.complete(hello.map(Handshake::id).filter(peer::equals).isPresent()));
    return answer;
  }

  /** Calls {@code answer} with the node that answers at this address; empty on timeout. */
  public void probe(String address, Duration timeout, Consumer<Optional<Hello>> answer) {
    long began = world.nanoTime();
    ask(
        address,
        Link.Lane.MEMBERSHIP,
        Probe.newBuilder(),
        timeout,
        reply -> {
          reply.ifPresent(any -> onAnswer.accept(address, began));
          answer.accept(reply.map(PeerReply::from));
        });
  }

  /**
   * Calls {@code answered} once, with whether this member answers in time. If the loop is late, the
   * answer may have arrived already, so the wire reads what there is first.
   */
  void confirm(SwimMember member, Duration timeout, Wire wire, Consumer<Boolean> answered) {
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    var _ = result.thenAccept(answer -> world.loop().execute(() -> answered.accept(answer)));
    world
        .loop()
        .after(
            timeout,
            () ->
                wire.later(
                    Duration.ZERO, () -> world.loop().execute(() -> result.complete(false))));
    probe(
        member.getAddress(),
        timeout.multipliedBy(2),
        hello ->
            result.complete(hello.map(Hello::getMemberId).equals(Optional.of(member.getId()))));
  }

  /**
   * Probes on a new connection, because the open one of {@code lane} doesn't answer: a firewall may
   * have forgotten it. If the new one answers first, the old connections are closed. They stay
   * until then, since a slow peer or network would take even longer on new ones. Returns false, and
   * does nothing, if no connection is open or such a probe is running.
   */
  boolean probeAnew(
      String address, Link.Lane lane, Duration timeout, Consumer<Optional<Hello>> answer) {
    Link old = links.connection(address, lane).filter(Link::isOpen).orElse(null);
    if (old == null || links.connection(address, Link.Lane.SPARE).isPresent()) {
      return false;
    }
    long frames = old.framesReceived();
    ask(
        address,
        Link.Lane.SPARE,
        lane == Link.Lane.GOSSIP
            ? Probe.newBuilder().setPadding(Links.PADDING)
            : Probe.newBuilder(),
        timeout,
        reply -> {
          links.drop(address, Link.Lane.SPARE);
          boolean forgotten = reply.isPresent() && old.isOpen() && old.framesReceived() == frames;
          answer.accept(reply.map(PeerReply::from));
          if (forgotten) {
            answerTests(address, reply);
            links.drop(address);
            onReplaced.run();
          }
        });
    return true;
  }

  /**
   * Probes on a connection that the peer has made, because a firewall may drop only this node's
   * calls. Returns false, and does nothing, if there is none.
   */
  boolean probeInReverse(String address, Duration timeout, Consumer<Optional<Hello>> answer) {
    if (links.callerAt(address).isEmpty()) {
      return false;
    }
    ask(
        address,
        Link.Lane.INBOUND,
        Probe.newBuilder().setForTest(true),
        timeout,
        reply -> answer.accept(reply.map(PeerReply::from)));
    return true;
  }

  /** The path works, and the probes that test it wait on connections that are replaced. */
  private void answerTests(String address, Optional<PeerReply> reply) {
    Map.copyOf(open).entrySet().stream()
        .filter(it -> it.getValue().isTestOf(address))
        .map(Map.Entry::getKey)
        .sorted()
        .forEach(id -> complete(id, reply));
  }

  /**
   * Asks the node at {@code helper} to probe another member. Calls {@code answer} with the id of
   * the member that answers there; empty if none does.
   */
  public void probeThrough(
      String helper, String target, Duration timeout, Consumer<Optional<String>> answer) {
    askHelper(helper, Probe.newBuilder().setAddress(target).build(), timeout, answer);
  }

  private void askHelper(
      String helper, Probe request, Duration timeout, Consumer<Optional<String>> answer) {
    ask(
        helper,
        Link.Lane.MEMBERSHIP,
        request.toBuilder(),
        timeout,
        reply -> {
          if (reply.isEmpty()) {
            lastHelpers.remove(request.getAddress(), helper);
          }
          answer.accept(reply.map(given -> given.reply().getMemberId()));
        });
  }

  /**
   * Asks helpers among {@code peers} to probe an address. Completes with whether a member answers
   * there whose id is {@code wanted}.
   */
  CompletableFuture<Boolean> probeThroughAny(
      Collection<String> peers, String target, Duration timeout, Predicate<String> wanted) {
    return askHelpers(peers, Probe.newBuilder().setAddress(target).build(), timeout, wanted);
  }

  /** Passes a peer's request on to this node's helpers. Completes with whether a member answers. */
  CompletableFuture<Boolean> passOn(Collection<String> peers, Member member, Duration timeout) {
    Probe request = Probe.newBuilder().setAddress(member.address()).setPassedOn(true).build();
    return askHelpers(peers, request, timeout, member.id()::equals);
  }

  private CompletableFuture<Boolean> askHelpers(
      Collection<String> peers, Probe request, Duration timeout, Predicate<String> wanted) {
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    Set<String> waiting = new HashSet<>(helpers(peers, request.getAddress()));
    if (waiting.isEmpty()) {
      answered.complete(false);
    }
    for (String helper : new TreeSet<>(waiting)) {
      askHelper(
          helper,
          request,
          timeout,
          id -> {
            waiting.remove(helper);
            if (id.filter(wanted).isPresent() || waiting.isEmpty()) {
              answered.complete(id.filter(wanted).isPresent());
            }
          });
    }
    return answered;
  }

  /**
   * The addresses to ask about {@code target}, among {@code peers}. They include the helper that
   * has reached it last, and the one that has reached any member last: this node may reach no
   * other.
   */
  List<String> helpers(Collection<String> peers, String target) {
    List<String> others = new ArrayList<>(peers);
    others.remove(target);
    if (others.size() <= FEW_HELPERS) {
      return others;
    }
    List<String> chosen = new ArrayList<>();
    Stream.of(lastHelpers.getOrDefault(target, ""), lastHelperOfAny)
        .filter(others::remove)
        .forEach(chosen::add);
    while (chosen.size() < HELPERS) {
      chosen.add(others.remove(world.chance().nextInt(others.size())));
    }
    return chosen;
  }

  /** Probes on the connection that carries requests. {@code wantsTest}: see {@link PathTests}. */
  void testDirectly(String address, boolean wantsTest, Duration timeout, Runnable answered) {
    ask(
        address,
        Link.Lane.GOSSIP,
        Probe.newBuilder().setForTest(true).setWantsTest(wantsTest).setPadding(Links.PADDING),
        timeout,
        reply -> reply.ifPresent(any -> answered.run()));
  }

  /** Completes with the first helper among {@code peers} that can relay to the target, if any. */
  CompletableFuture<Optional<String>> findRelay(
      Collection<String> peers, String target, Duration timeout) {
    CompletableFuture<Optional<String>> found = new CompletableFuture<>();
    world.loop().after(timeout, () -> found.complete(Optional.empty()));
    for (String helper : helpers(peers, target)) {
      ask(
          helper,
          Link.Lane.MEMBERSHIP,
          Probe.newBuilder().setAddress(target).setForTest(true),
          timeout,
          reply -> {
            if (reply
                .filter(it -> it.reply().getCanRelay() && links.relayTo(helper).isEmpty())
                .isPresent()) {
              found.complete(Optional.of(helper));
            }
          });
    }
    return found;
  }

  /** {@code helper} is known to reach {@code target}, so it is asked first from now on. */
  void preferHelper(String target, String helper) {
    lastHelpers.put(target, helper);
    lastHelperOfAny = helper;
  }

  /** See {@link Links.Events#requestTicket}. */
  void requestTicket(String relay, String target, Duration timeout, Consumer<OptionalLong> answer) {
    ask(
        relay,
        Link.Lane.MEMBERSHIP,
        Probe.newBuilder().setAddress(target).setWantsTicket(true),
        timeout,
        given ->
            answer.accept(
                given.map(PeerReply::reply).filter(ProbeReply::hasTicket).stream()
                    .mapToLong(ProbeReply::getTicket)
                    .findAny()));
  }

  private void ask(
      String receiver,
      Link.Lane lane,
      Probe.Builder request,
      Duration timeout,
      Consumer<Optional<PeerReply>> answer) {
    if (open.size() >= MAX_OPEN) {
      answer.accept(Optional.empty());
      return;
    }
    long id = world.chance().nextInt(1, Integer.MAX_VALUE); // other nodes can't guess it
    Loop.Timer timer = world.loop().after(timeout, () -> complete(id, Optional.empty()));
    Probe probe = request.setId(id).build();
    open.put(id, new PendingProbe(receiver, probe, answer, timer));
    if (lane == Link.Lane.MEMBERSHIP && probe.getAddress().isEmpty() && isConnected(receiver)) {
      roundTrips.onPing(id, receiver);
    }
    links.send(
        receiver,
        lane,
        Frame.newBuilder().setProbe(probe).build(),
        Wire.Delivery.of(
            () -> {}, why -> world.loop().execute(() -> complete(id, Optional.empty()))));
  }

  /**
   * Connects without waiting for an answer. Calls {@code sent} if that succeeds, {@code lost} if it
   * fails.
   */
  public void connect(String address, Runnable sent, Runnable lost) {
    links.send(
        address,
        Link.Lane.MEMBERSHIP,
        Frame.newBuilder().setProbe(Probe.getDefaultInstance()).build(),
        Wire.Delivery.of(() -> world.loop().execute(sent), why -> world.loop().execute(lost)));
  }

  /** Whether a probe of this address needs no handshake. */
  boolean isConnected(String address) {
    return links.connection(address, Link.Lane.MEMBERSHIP).filter(Link::isOpen).isPresent();
  }

  /** Opens the connection that a probe of this address will use. */
  void prepare(String address) {
    links.prepare(address, Link.Lane.MEMBERSHIP);
  }

  /**
   * Handles a reply. It is ignored unless it comes from the address that was probed. Returns what
   * it says of another member, if it comes from a helper that has reached one.
   */
  public Optional<IndirectAnswer> onReply(Hello from, ProbeReply reply) {
    roundTrips.onAnswer(reply.getId());
    PendingProbe pending = open.get(reply.getId());
    if (pending == null || !pending.address.equals(from.getAddress())) {
      return Optional.empty();
    }
    complete(
        reply.getId(),
        reply.getRefused() ? Optional.empty() : Optional.of(new PeerReply(from, reply)));
    String target = pending.probe.getAddress();
    if (target.isEmpty() || reply.getMemberId().isEmpty()) {
      return Optional.empty();
    }
    boolean canRelay = reply.getCanRelay() && links.relayTo(pending.address).isEmpty();
    if (canRelay || !lastHelpers.containsKey(target)) {
      preferHelper(target, pending.address);
    }
    return Optional.of(new IndirectAnswer(target, reply.getMemberId(), canRelay));
  }

  public void stop() {
    for (Long id : open.keySet().toArray(Long[]::new)) {
      complete(id, Optional.empty());
    }
  }

  private void complete(long id, Optional<PeerReply> answer) {
    PendingProbe probe = open.remove(id);
    if (probe != null) {
      probe.timer.cancel();
      probe.answer.accept(answer);
    }
  }
}
