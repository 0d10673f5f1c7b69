package io.ringdaemon.web;

import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.Table;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A feature whose page has every kind of cell and button. */
final class ExampleFeature implements Feature {
  private static final Summary SUMMARY = new Summary("Example", "/example", List.of());

  @Override
  public Optional<Summary> summary() {
    return Optional.of(SUMMARY);
  }

  @Override
  public void routes(Router router, DaemonState state) {
    Table<String> table =
        new Table<>("Things", "No things.", List.of("first", "<b>second", "long".repeat(30)))
            .text("Name", name -> name, name -> "a note")
            .text("Nothing", name -> "")
            .number("Letters", String::length)
            .time("Seen", Views.NOW, name -> Views.NOW.minusSeconds(name.length()))
            .warnIf("first"::equals)
            .actions(
                name ->
                    List.of(
                        new Table.Action("Move to", "b", false, Map.of("move", name)),
                        new Table.Action("Remove", name, true, Map.of("remove", name))));
    Finding late =
        new Finding(Finding.Level.WARNING, "1 late", "first is late.", "Others wait.", "Move it.");
    FeaturePage page = new FeaturePage(SUMMARY, "Made-up things.", List.of(late), List.of(table));
    router.get("/example", HttpHandler.now(request -> page.render(state, request)));
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
