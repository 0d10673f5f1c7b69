package io.ringdaemon.web.page;

import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Uncertainty;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Params;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The page of a {@link Feature}, or of one of its items. One template shows them all, so a feature
 * needs no HTML. {@link FeatureRoutes} serves it, and an open page updates itself.
 *
 * @param subject what the page is about, in a sentence or two
 * @param findings the worst is the headline. Notices with a code stand below the tables, where they
 *     move no button
 * @param tiles up to four figures
 * @param whyOutdated a reason that only the feature knows, besides those of {@link Uncertainty}
 */
public record FeaturePage(
    Feature.Summary feature,
    String subject,
    List<Finding> findings,
    List<Tile> tiles,
    List<Table<?>> tables,
    Optional<Item> item,
    Optional<String> whyOutdated) {
  /** Shorter tables need no search. */
  private static final int SEARCH_FROM = 11;

  /**
   * What the page of one item has besides.
   *
   * @param parent the item that it belongs to
   * @param actions only operators see them
   */
  public record Item(
      String name,
      Address address,
      Optional<Item> parent,
      List<Table.Action> actions,
      List<Output> outputs,
      Timeline timeline) {
    public Item(String name, Address address) {
      this(name, address, Optional.empty(), List.of(), List.of(), Timeline.NONE);
    }

    /** An item that belongs to this one. */
    public Item child(String name, Address address, List<Output> outputs) {
      return new Item(name, address, Optional.of(this), List.of(), outputs, Timeline.NONE);
    }
  }

  /**
   * Text as it is, such as what a program has printed. {@code text} may be empty; then {@code note}
   * says why.
   */
  public record Output(String title, String note, String text) {}

  /**
   * What the template shows.
   *
   * @param address without the search and the numbers of pages, which {@code shown} has
   * @param search empty if the page offers none
   */
  public record View(
      Frame frame,
      FeaturePage page,
      Address address,
      Address shown,
      Optional<Outcome> outcome,
      List<Finding> findings,
      List<Finding> notices,
      List<Table.Action> actions,
      Optional<String> search,
      List<Table.View> tables) {
    /** The page that says more about a finding; empty if there is none, or it is this one. */
    public String details(Finding finding) {
      String href = finding.details().href();
      return href.equals(address.href()) ? "" : href;
    }
  }

  public FeaturePage {
    findings = findings.stream().sorted(Comparator.comparing(Finding::level).reversed()).toList();
  }

  public FeaturePage(
      Feature.Summary feature,
      String subject,
      List<Finding> findings,
      List<Tile> tiles,
      List<Table<?>> tables) {
    this(feature, subject, findings, tiles, tables, Optional.empty());
  }

  public FeaturePage(
      Feature.Summary feature,
      String subject,
      List<Finding> findings,
      List<Tile> tiles,
      List<Table<?>> tables,
      Optional<Item> item) {
    this(feature, subject, findings, tiles, tables, item, Optional.empty());
  }

  /** The problems of a feature, or the sentence {@code well} if it has none. */
  public static List<Finding> problemsOr(Feature.Summary feature, String well) {
    return feature.problems().isEmpty()
        ? List.of(Finding.banner(Finding.Level.WELL, "", well, "", ""))
        : feature.problems();
  }

  /** The same page, which says so if there is a reason {@code why} it may be out of date. */
  public FeaturePage outdated(Optional<String> why) {
    return new FeaturePage(feature, subject, findings, tiles, tables, item, why);
  }

  private Address address() {
    return item.map(Item::address).orElse(new Address(feature.path()));
  }

  /** With the search and the numbers of pages that {@code query} has. */
  Address address(Params query) {
    Address shown = address().with("q", query.text("q"));
    for (Table<?> table : tables) {
      shown = shown.with(table.pageField(), query.text(table.pageField()));
    }
    return shown;
  }

  private List<Table.Action> ownActions() {
    return item.map(Item::actions).orElse(List.of());
  }

  /** The action with this ID, if it needs a question. */
  Optional<Table.Action> action(String id) {
    return Stream.concat(ownActions().stream(), tables.stream().flatMap(Table::allActions))
        .filter(action -> action.asksFirst() && action.id().equals(id))
        .findFirst();
  }

  View view(PageData data, Address shown, Optional<Outcome> outcome) {
    Optional<String> doubt = whyOutdated.or(() -> Uncertainty.of(data.snapshot()));
    List<Finding> judged =
        findings.stream()
            .map(it -> data.judge().judged(feature.title(), it))
            .sorted(Comparator.comparing(Finding::level).reversed())
            .toList();
    List<Finding> all = doubt.map(why -> doubted(judged, why)).orElse(judged);
    List<Finding> notices =
        all.stream().allMatch(FeaturePage::isNotice)
            ? all.stream().skip(1).toList()
            : all.stream().filter(FeaturePage::isNotice).toList();
    List<Finding> top = all.stream().filter(it -> !notices.contains(it)).toList();
    String heading = item.map(it -> Wording.shown(it.name)).orElse(feature.title());
    String search = shown.query().getOrDefault("q", "");
    boolean searchable =
        !search.isEmpty() || tables.stream().anyMatch(it -> it.size() >= SEARCH_FROM);
    return new View(
        Frame.of(data, feature.path(), heading, top.isEmpty() ? "" : top.getFirst().tag())
            .at(shown.href()),
        this,
        address(),
        shown,
        outcome,
        top,
        notices,
        ownActions(),
        searchable ? Optional.of(search) : Optional.empty(),
        tables.stream().map(table -> table.view(shown, doubt.isEmpty())).toList());
  }

  private static boolean isNotice(Finding finding) {
    return finding.level() == Finding.Level.NOTICE && finding.code() != ProblemCode.INFO;
  }

  /** Without anything green, and with the reason first, unless a problem gives it already. */
  private static List<Finding> doubted(List<Finding> findings, String why) {
    boolean isExplained = findings.stream().anyMatch(it -> it.code() == ProblemCode.NO_LEADER);
    return Stream.concat(
            Stream.of(Uncertainty.banner(why)).filter(any -> !isExplained),
            findings.stream().filter(it -> it.level() != Finding.Level.WELL))
        .toList();
  }
}
