package io.ringdaemon.web;

import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.page.Address;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.FeatureRoutes;
import io.ringdaemon.web.page.Table;
import io.ringdaemon.web.page.Tile;
import io.ringdaemon.web.page.Timeline;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A feature whose pages have every kind of cell and button. */
public final class ExampleFeature implements Feature {
  private static final Summary SUMMARY = new Summary("Example", "/example", List.of());

  /** The rows, in their order. */
  public volatile List<String> things = List.of("first", "<b>second", "long".repeat(30));

  /** Further findings, which push the table down. */
  public volatile List<Finding> findings = List.of();

  /** What the buttons have done, as in "move first". */
  public final List<String> changes = new CopyOnWriteArrayList<>();

  private final AtomicInteger loads = new AtomicInteger();

  @Override
  public Optional<Summary> summary() {
    return Optional.of(SUMMARY.withCard(ExampleFeature::card));
  }

  private static Card card() {
    String href = "/example?thing=first";
    return new Card(
        "All is well.",
        Stream.of("first", "<b>second", "long".repeat(30), "d", "e", "f")
            .map(name -> new Card.Line(name, href, Level.WELL, "so", "a note"))
            .toList(),
        List.of(new Card.Takeover("Thing first", href, "ring-3", Views.NOW, "<b>crashed")));
  }

  @Override
  public void routes(Router router, DaemonState state) {
    var page = FeatureRoutes.of(state, this::page);
    router.get("/example", page).post("/example", page.form(this::change));
  }

  private CompletionStage<String> change(Request request) {
    String verb = request.form().has("remove") ? "remove" : "move";
    String name = request.form().text(verb);
    if (!things.contains(name)) {
      throw HttpProblem.notFound("There is no such thing.");
    }
    changes.add(verb + " " + name);
    things = things.stream().filter(it -> verb.equals("move") || !it.equals(name)).toList();
    return CompletableFuture.completedFuture(name + " was " + verb + "d.");
  }

  private FeaturePage page(Request request) {
    boolean ofItem = request.query().has("thing");
    Table<String> table = new Table<>("Things", "No things.", things);
    if (ofItem) {
      table.text("Name", name -> name, name -> "a note");
    } else {
      table.link("Name", name -> name, name -> "a note", name -> "/example?thing=first");
    }
    table
        .status(
            "Status",
            name -> name.length() > 5 ? Level.WELL : Level.ALARM,
            name -> "so",
            name -> "why")
        .text("Nothing", name -> "")
        .number("Letters", String::length)
        .time("Seen", Views.NOW, name -> Views.NOW.minusSeconds(name.length()))
        .warnIf("first"::equals)
        .actions(ExampleFeature::actions);
    List<Timeline.Span> spans =
        Stream.of(Level.values())
            .map(level -> {
              Instant from = Views.NOW.minusSeconds(40L * level.word().length());
              return new Timeline.Span(level.word(), from, from.plusSeconds(30), level, "run");
            })
            .toList();
    var item =
        new FeaturePage.Item(
            "first",
            new Address("/example").with("thing", "first"),
            Optional.of(new FeaturePage.Item("all", new Address("/example"))),
            actions("first"),
            List.of(new FeaturePage.Output("Error", "A note.", "<b>" + "long".repeat(99))),
            Timeline.of(spans, Views.NOW));
    return new FeaturePage(
        SUMMARY,
        "Made-up things.",
        Stream.concat(
                findings.stream(),
                Stream.of(
                    new Finding(ProblemCode.INFO, Level.NOTICE, "", "second is new.", "", ""),
                    new Finding(
                        ProblemCode.JOB_OVERDUE,
                        Level.WARNING,
                        "1 late",
                        "first is late.",
                        "Others wait.",
                        "Move it.")))
            .toList(),
        List.of(new Tile("Loads", "" + loads.incrementAndGet(), "of this page")),
        ofItem ? List.of(table, numbers()) : List.of(table),
        Optional.of(item).filter(it -> ofItem));
  }

  private static Table<Integer> numbers() {
    return new Table<>("Numbers", "No numbers.", IntStream.range(0, 1_000).boxed().toList())
        .text("Number", it -> "n" + it)
        .searchAlso(it -> it % 2 == 0 ? "even" : "odd");
  }

  private static List<Table.Action> actions(String name) {
    return List.of(
        new Table.Action("Move to", "b", Map.of("move", name))
            .doing("Move takes a thing to another place."),
        new Table.Action("Remove", name, Map.of("remove", name)).losing(name + " is lost."));
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
