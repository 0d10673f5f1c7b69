package io.ringdaemon.feature.registrations;

import io.ringdaemon.daemon.config.HostName;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.ApplicationRings;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.registration.Confirmation;
import io.ringdaemon.registration.HandoverProgress;
import io.ringdaemon.registration.Registrar;
import io.ringdaemon.registration.RegistrationRefusedException;
import io.ringdaemon.registration.RegistrationRequest;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.time.internal.WorkQueue;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.api.Numbers;
import io.ringdaemon.web.http.Access;
import io.ringdaemon.web.http.HeapBudget;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The routes by which a process registers, renews and leaves. {@link Registrar} has the rules.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> one waiting request for each process.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the response carries every failure
public final class Registrations implements Feature {
  private static final String PATH = "/api/v1/rings/{name}/registrations/{id}";

  private record Registered(
      String ring,
      String id,
      String incarnation,
      String state,
      String address,
      String registeredAt,
      long validMillis) {}

  private final World world;
  private final Executor answers;
  private final Optional<Registrar> registrar;
  private final Optional<NumberedIds> ids;
  private final Supplier<RegistrationBody.Defaults> ofHost;

  Registrations(
      World world,
      Executor answers,
      Optional<Registrar> registrar,
      Optional<NumberedIds> ids,
      Supplier<RegistrationBody.Defaults> ofHost) {
    this.world = world;
    this.answers = answers;
    this.registrar = registrar;
    this.ids = ids;
    this.ofHost = ofHost;
  }

  public static Feature start(NodeContext node, ApplicationRings applications) {
    return new Registrations(
        node.gossip().map(it -> it.store().world()).orElse(node.world()),
        node.answers(),
        applications.registrar(),
        node.gossip().map(gossip -> numberedIds(node, gossip)),
        () ->
            new RegistrationBody.Defaults(
                node.host(), node.gossip().map(it -> it.mesh().self().zone()).orElse("")));
  }

  private static NumberedIds numberedIds(NodeContext node, Gossip gossip) {
    Optional<String> hostName = HostName.find();
    Supplier<NodeLife> arbiter =
        () ->
            Stream.concat(
                    Stream.of(node.self()),
                    gossip.mesh().peers().stream()
                        .filter(peer -> peer.state().reachable() && !Mesh.isOtherProgram(peer.id()))
                        .map(Peer::id))
                .min(Comparator.comparing(NodeLife::name))
                .orElseThrow();
    return node.create(
        () -> new NumberedIds(gossip.store().world(), gossip.store().courier(), arbiter, hostName));
  }

  /** Each ring of applications has a page and findings of its own. */
  @Override
  public Optional<Summary> summary() {
    return Optional.empty();
  }

  @Override
  public void routes(Router router, DaemonState state) {
    router
        .on("PUT", PATH, Access.WORK, request -> put(request, state))
        .on("DELETE", PATH, Access.WORK, request -> delete(request, state));
  }

  private CompletionStage<Response> put(Request request, DaemonState state) {
    Registrar registrar = registrar(request, state);
    Duration wait = request.query().first("wait").map(Numbers::wait).orElse(Duration.ZERO);
    RegistrationRequest wanted =
        RegistrationBody.read(
            request.pathParam("name"),
            request.pathParam("id"),
            request.body().text(),
            defaults(request),
            world.now());
    if (state.view(wanted.ring()).filter(ring -> ring.hasInstance(wanted.id())).isEmpty()) {
      HeapBudget.require(0);
    }
    Optional<HandoverProgress> handover = handover(request);
    Supplier<CompletableFuture<Confirmation>> put =
        () -> {
          CompletableFuture<Confirmation> answer =
              registrar.put(wanted, wait, request.accountName());
          handover.ifPresent(progress -> registrar.onHandover(wanted, progress));
          return answer;
        };
    Ticket ticket =
        Ticket.of(wanted.isReturning() ? Lane.RENEWALS : Lane.REGISTRATIONS, holder(request));
    // A waiting request is always begun, because its broken connection says that the process died.
    BooleanSupplier isUnwanted = wait.isZero() ? request.clientHasGone() : () -> false;
    CompletableFuture<CompletableFuture<Confirmation>> begun =
        WorkQueue.of(world.loop())
            .submit(
                ticket.withBytes(request.body().length()),
                isUnwanted,
                () -> reserve(registrar, wanted).thenApply(reserved -> put.get()));
    CompletableFuture<Response> response =
        begun
            .thenCompose(answer -> answer)
            .handleAsync(
                (confirmation, failure) -> failure == null ? json(confirmation) : refuse(failure),
                answers);
    response.whenComplete((sent, failure) -> {
      if (response.isCancelled()) { // the client has disconnected
        begun.thenAccept(answer -> answer.cancel(false));
      }
    });
    return response;
  }

  private static String holder(Request request) {
    return request.pathParam("name") + "/" + request.pathParam("id");
  }

  /** Completes on the loop. Fails if another daemon is giving out the same ID. */
  private CompletableFuture<Void> reserve(Registrar registrar, RegistrationRequest wanted) {
    if (ids.isEmpty() || !registrar.wouldGiveOut(wanted)) {
      return CompletableFuture.completedFuture(null);
    }
    return ids.get()
        .reserve(wanted.ring(), wanted.id())
        .thenAccept(reserved -> {
          if (!reserved) {
            throw idTaken(
                "Another process has just registered the ID \"%s\" at another daemon."
                    .formatted(wanted.id()));
          }
        });
  }

  private static HttpProblem idTaken(String detail) {
    return new HttpProblem(409, detail).ofType("id-taken");
  }

  /** From the query. {@code ring-daemon register} moves no data, so it needn't say that. */
  private static Optional<HandoverProgress> handover(Request request) {
    if (request.header("User-Agent").filter("ring-daemon"::equals).isPresent()) {
      return Optional.of(HandoverProgress.NONE);
    }
    return request.query().first("handover").map(Registrations::progress);
  }

  private static HandoverProgress progress(String word) {
    return switch (word) {
      case "none" -> HandoverProgress.NONE;
      case "pending" -> HandoverProgress.PENDING;
      case "failing" -> HandoverProgress.FAILING;
      case "done" -> HandoverProgress.DONE;
      default ->
          throw HttpProblem.invalidParameter(
              "handover", "Invalid handover: use none, pending, failing or done.");
    };
  }

  private RegistrationBody.Defaults defaults(Request request) {
    String caller = request.caller().address().replaceFirst("%.*", "");
    RegistrationBody.Defaults host = ofHost.get();
    return HostPort.isLoopback(caller) ? host : new RegistrationBody.Defaults(caller, host.zone());
  }

  private static Response json(Confirmation confirmation) {
    RegistrationRequest registration = confirmation.registration();
    return Json.response(
        200,
        new Registered(
            registration.ring(),
            registration.id(),
            registration.process().incarnation(),
            registration.state().name(),
            registration.address(),
            Json.time(Instant.ofEpochMilli(registration.process().registeredMillis())),
            confirmation.validFor().toMillis()));
  }

  private CompletionStage<Response> delete(Request request, DaemonState state) {
    Registrar registrar = registrar(request, state);
    String incarnation = RegistrationBody.incarnation(request.query().text("incarnation"));
    String sharedAs = request.query().first("process").map(RegistrationBody::sharedAs).orElse("");
    String ring = request.pathParam("name");
    String id = request.pathParam("id");
    RegistrationBody.checkNames(ring, id);
    return WorkQueue.of(world.loop())
        .submit(
            Ticket.end(holder(request)),
            request.clientHasGone(),
            () -> {
              registrar.delete(ring, id, incarnation, sharedAs);
              ids.ifPresent(it -> it.free(ring, id));
              return registrar.shown(ring);
            })
        .handleAsync(
            (done, failure) -> failure == null ? Response.empty(204) : refuse(failure), answers);
  }

  /** Throws a 409 unless the ring of the path can be one of applications. */
  private Registrar registrar(Request request, DaemonState state) {
    String name = request.pathParam("name");
    if (state.view(name).filter(ring -> !ring.options().isOfApplications()).isPresent()) {
      throw notOfApplications(
          "\"%s\" is a ring of daemons, so processes can't register in it. Use another name."
              .formatted(name));
    }
    return registrar.orElseThrow(() ->
        notOfApplications(
            "Rings of applications need gossip, but this daemon keeps all its rings in etcd or Consul. Set memberlist.join_through_store: true on all hosts: see docs/peers.md, \"Through etcd or Consul\"."));
  }

  private static HttpProblem notOfApplications(String detail) {
    return new HttpProblem(409, detail).ofType("not-an-application-ring");
  }

  /** Always throws. */
  private static Response refuse(Throwable failure) {
    if (!(Failures.unwrapped(failure) instanceof RegistrationRefusedException refused)) {
      throw new CompletionException(Failures.unwrapped(failure));
    }
    String detail = String.valueOf(refused.getMessage());
    throw switch (refused.reason()) {
      case ID_TAKEN -> idTaken(detail);
      case TOO_MANY -> new HttpProblem(503, detail).ofType("too-many-registrations");
      case UNAVAILABLE ->
          new HttpProblem(503, detail).ofType("starting").withHeader("Retry-After", "1");
    };
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
