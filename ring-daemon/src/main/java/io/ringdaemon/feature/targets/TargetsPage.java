package io.ringdaemon.feature.targets;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Uncertainty;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.Table;
import io.ringdaemon.web.page.Tile;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Shows the servers, the server of each target, and what has moved. */
record TargetsPage(List<TargetList> lists) {
  private static final int SERVER_ROWS = 10;

  private record Row<T>(TargetList list, T item) {}

  /** {@code isScraped}: whether it has a server, and that one asks for its share. */
  private record Scraped(String list, Target target, String server, boolean isScraped) {}

  FeaturePage show(Feature.Summary summary, Instant now) {
    List<Table<?>> tables =
        List.of(
            table("Shares", "The ring has no instances.", list -> list.shares().ring().instances())
                .text("Server", it -> it.item.id())
                .text("List", it -> it.list.name)
                .status(
                    "Status",
                    it -> isIdle(it) ? Finding.Level.ALARM : Status.of(it.item).level(),
                    it -> isIdle(it) ? "not scraping" : Status.of(it.item).word(),
                    it -> isIdle(it) ? "it doesn't ask for its share" : "")
                .number("Targets", it -> it.list.shares().ownedBy(it.item.id()).size())
                .warnIf(it -> isIdle(it) || !it.item.health().healthy())
                .pagesOf(SERVER_ROWS),
            targets(),
            table("Moves in the last hour", "No target has moved.", TargetList::moves)
                .time("When", now, it -> it.item.at())
                .text("List", it -> it.list.name)
                .text("From", it -> server(it.item.from()))
                .text("To", it -> server(it.item.to()))
                .number("Targets", it -> it.item.count()));
    return new FeaturePage(
            summary,
            "Each scrape target belongs to one server. A server that stops asking for its share loses it to the others.",
            FeaturePage.problemsOr(summary, "No target is known to be without a server."),
            tiles(),
            tables)
        .outdated(
            Optional.of(Uncertainty.sentence("has just started"))
                .filter(any -> !lists.stream().allMatch(TargetList::isComplete)));
  }

  private Table<Scraped> targets() {
    List<Scraped> all = new ArrayList<>();
    for (TargetList list : lists) {
      Shares shares = list.shares();
      shares
          .byOwner()
          .forEach((server, share) -> {
            boolean isScraped =
                shares.ring().instance(server).filter(it -> !list.isIdle(it)).isPresent();
            share.forEach(it -> all.add(new Scraped(list.name, it, server, isScraped)));
          });
    }
    return new Table<>("Targets", "The lists are empty.", all)
        .text("Target", it -> Passwords.masked(it.target.address()))
        .text("Server", it -> server(it.server))
        .status(
            "Status",
            it -> it.isScraped ? Finding.Level.WELL : Finding.Level.ALARM,
            it -> it.isScraped ? "assigned" : "not scraped",
            any -> "")
        .text("List", Scraped::list)
        .warnIf(it -> !it.isScraped);
  }

  private List<Tile> tiles() {
    int unscraped = sum(list -> list.unscraped().size());
    return List.of(
        new Tile(
            "Targets",
            Wording.number(sum(list -> list.shares().targets().size())),
            "in " + Wording.count(lists.size(), "list", "lists")),
        new Tile("This host's share", Wording.number(sum(TargetList::owned)), "targets"),
        new Tile(
            "Not scraped",
            Wording.number(unscraped),
            unscraped == 0 ? "as far as this node knows" : "no samples are collected",
            unscraped == 0 ? "" : "alarm"),
        new Tile(
            "Moved",
            Wording.number(sum(list -> list.moves().stream().mapToInt(Shares.Move::count).sum())),
            "in the last hour"));
  }

  private int sum(ToIntFunction<TargetList> count) {
    return lists.stream().mapToInt(count).sum();
  }

  private static boolean isIdle(Row<Instance> server) {
    return server.list.isIdle(server.item);
  }

  private static String server(String id) {
    return id.equals(Shares.NOBODY) ? "nobody" : id;
  }

  private <T> Table<Row<T>> table(String title, String empty, Function<TargetList, List<T>> items) {
    return new Table<>(
        title,
        empty,
        lists.stream()
            .flatMap(list -> items.apply(list).stream().map(item -> new Row<>(list, item)))
            .toList());
  }
}
