package io.ringdaemon.feature.elections;

import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.RingProblems;
import io.ringdaemon.feature.workers.Terms;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.internal.Term;
import io.ringdaemon.pool.internal.elections.CandidateObstacle;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.web.Card;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.FeatureRoutes;
import io.ringdaemon.web.page.Table;
import io.ringdaemon.web.page.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** The card and the page of all elections, and the page of one. */
final class ElectionPages {
  private static final Feature.Summary WITHOUT_PROBLEMS =
      new Feature.Summary("Elections", "/elections", List.of());
  private static final String WELL = "No election needs attention.";

  private record Candidate(ApplicationElection election, PoolWorker worker) {
    String status() {
      return election.status(worker);
    }

    String obstacle() {
      return election.obstacle(worker).map(CandidateObstacle::text).orElse("");
    }

    Finding.Level level() {
      return election.view().stuck(worker).isEmpty() && Pool.canTakeItems(worker)
          ? Finding.Level.WELL
          : Finding.Level.NOTICE;
    }
  }

  private final PoolRing.Source source;
  private final Supplier<List<ApplicationElection>> elections;
  private final Function<ApplicationElection, List<Finding>> problemsOf;

  ElectionPages(
      PoolRing.Source source,
      Supplier<List<ApplicationElection>> elections,
      Function<ApplicationElection, List<Finding>> problemsOf) {
    this.problemsOf = problemsOf;
    this.source = source;
    this.elections = elections;
  }

  /** Empty while there is nothing to show. */
  Optional<Feature.Summary> summary() {
    return Optional.of(elections.get())
        .filter(all -> !all.isEmpty() || isStalled())
        .map(this::summary);
  }

  private boolean isStalled() {
    return source.shown().filter(PoolRing::isStalled).isPresent();
  }

  private Feature.Summary summary(List<ApplicationElection> all) {
    List<Finding> problems = new ArrayList<>();
    if (isStalled() || all.stream().anyMatch(it -> !it.candidates().isEmpty())) {
      problems.addAll(RingProblems.of(ring()));
    }
    all.forEach(it -> problems.addAll(problemsOf.apply(it)));
    all.forEach(it -> it.view().sharedName(PoolKind.ELECTION).ifPresent(problems::add));
    return WITHOUT_PROBLEMS.withProblems(problems).withCard(() -> card(all));
  }

  void routes(Router router, DaemonState state) {
    router.get(
        "/elections",
        FeatureRoutes.of(
            state,
            request ->
                (request.query().has("election") ? one(request) : all(request.mayChange()))
                    .outdated(source.shown().flatMap(PoolRing::whyOutdated))));
  }

  private PoolRing ring() {
    return source.shown().orElseGet(source);
  }

  private Terms terms(ApplicationElection election) {
    return Terms.of(ring(), election.view());
  }

  private Optional<Term> lastTerm(ApplicationElection election) {
    return terms(election).last(PoolKind.LEAD);
  }

  private Card card(List<ApplicationElection> all) {
    return new Card(
        WELL,
        all.stream()
            .map(it ->
                new Card.Line(
                    it.name(),
                    it.address().href(),
                    it.status().level(),
                    it.status().word(),
                    it.leader().isEmpty() ? "no leader" : "leader: " + leader(it)))
            .toList(),
        all.stream()
            .flatMap(it ->
                terms(it).takeovers("Election " + it.name(), any -> it.address().href()).stream())
            .toList());
  }

  private static String leader(ApplicationElection election) {
    return election.leader().map(it -> Pool.instanceOrId(it.worker())).orElse("");
  }

  private String subject() {
    return source
        .shown()
        .filter(ring -> ring.strength().equals("strong"))
        .map(ring -> ring.isInStore() ? "The store sees to that." : "The voters see to that.")
        .map(who -> "One process of an application leads at a time. " + who)
        .orElse(
            "One process of an application leads. Without voters, each side of a partition has a leader.");
  }

  private FeaturePage all(boolean operator) {
    List<ApplicationElection> all = elections.get();
    Table<ApplicationElection> table =
        new Table<>("All elections", "The first process that calls \"lead\" creates one.", all)
            .link("Election", ApplicationElection::name, any -> "", it -> it.address().href())
            .status(
                "Status",
                it -> it.status().level(),
                it -> it.status().word(),
                it -> it.lead().reason(operator))
            .text(
                "Leader",
                ElectionPages::leader,
                it ->
                    it.leader()
                        .map(leader ->
                            "on %s, epoch %d".formatted(leader.worker().getNode(), leader.epoch()))
                        .orElse(""))
            .text(
                "Former leader",
                it ->
                    Terms.silentWorker(it.lead())
                        .map(PoolWorker::getId)
                        .or(() -> lastTerm(it).map(Term::worker))
                        .orElse(""),
                it ->
                    Terms.silentWorker(it.lead())
                        .map(any -> Terms.SILENT)
                        .or(() -> lastTerm(it).map(term -> term.cause().word()))
                        .orElse(""))
            .number("Candidates", it -> it.candidates().size())
            .warnIf(it ->
                problemsOf.apply(it).stream()
                    .anyMatch(found -> found.level() != Finding.Level.NOTICE));
    Feature.Summary summary = summary(all);
    return new FeaturePage(
        summary,
        subject(),
        FeaturePage.problemsOr(summary, all.isEmpty() ? "There is no election yet." : WELL),
        List.of(),
        List.of(
            table,
            candidates(all)
                .link(
                    "Election",
                    it -> it.election.name(),
                    any -> "",
                    it -> it.election.address().href())));
  }

  private static Table<Candidate> candidates(List<ApplicationElection> elections) {
    List<Candidate> candidates =
        elections.stream()
            .flatMap(it -> it.candidates().stream().map(worker -> new Candidate(it, worker)))
            .toList();
    return new Table<>("Candidates", "There is none.", candidates)
        .text("Candidate", it -> it.worker.getId(), it -> it.worker.getAddress())
        .status("Status", Candidate::level, Candidate::status, Candidate::obstacle)
        .text("Host", it -> it.worker.getNode())
        .text("Instance", it -> it.worker.getInstance());
  }

  private FeaturePage one(Request request) {
    PoolRing ring = ring();
    ApplicationElection election =
        ApplicationElection.of(ring, ring.named(request.query().text("election")));
    Terms terms = terms(election);
    List<Finding> findings = new ArrayList<>(summary(List.of(election)).problems());
    findings.add(
        Finding.banner(
            election.leader().isPresent() ? Finding.Level.WELL : Finding.Level.NOTICE,
            "",
            election
                .leader()
                .map(it -> Terms.who(it.worker().getId(), it.worker().getNode()) + " leads.")
                .orElse("There is no leader."),
            terms.story(election.lead(), "led"),
            ""));
    return new FeaturePage(
        WITHOUT_PROBLEMS,
        subject(),
        findings,
        List.of(),
        List.of(candidates(List.of(election)), terms.table(election.lead(), "Leader", any -> "")),
        Optional.of(
            new FeaturePage.Item(
                election.name(),
                election.address(),
                Optional.empty(),
                List.of(),
                Terms.error(election.lead(), request.mayChange()).stream().toList(),
                Timeline.NONE)));
  }
}
