package io.ringdaemon.web.page;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A table of a {@link FeaturePage}, with a row for each item. The first column names the row. A
 * search looks at all that a row shows. A long table has pages. Text from elsewhere is safe in
 * every cell.
 */
public final class Table<T> {
  private static final int PAGE_ROWS = 50;

  /**
   * A cell.
   *
   * @param note stands below its text in small letters
   * @param href where it leads; empty if it isn't a link
   * @param style of a status, a class of the style sheet; otherwise empty
   * @param bar of a gauge: how many percent of its bar are filled
   */
  public record Cell(String text, String note, String href, String style, OptionalInt bar) {
    Cell(String text, String note, String href, String style) {
      this(text, note, href, style, OptionalInt.empty());
    }

    /** Its class in a table of which a phone shows only a part. */
    public String part() {
      if (bar.isPresent()) {
        return "gauge";
      }
      return style.isEmpty() ? "wide-only" : "status";
    }

    private Cell uncertain() {
      return style.equals(Finding.Level.WELL.style())
          ? new Cell(text, note, href, Finding.Level.NOTICE.style())
          : this;
    }

    Cell(String text, String note) {
      this(text, note, "", "");
    }
  }

  /**
   * A button that posts {@code fields} to its page; {@code object} says what it acts on.
   *
   * @param effect what it does, as a sentence that the page shows near the button. It is empty if a
   *     page asks first
   * @param losses what it destroys, in sentences. If there are any, a page asks first
   * @param input the name of a field into which the user types the object; empty if there is none
   */
  public record Action(
      String verb,
      String object,
      Map<String, String> fields,
      String effect,
      List<String> losses,
      String input) {
    /** The fields are sorted, so that each process renders the same page. */
    public Action {
      fields = new TreeMap<>(fields);
    }

    /** It needs either {@link #doing} or {@link #losing}. */
    public Action(String verb, String object, Map<String, String> fields) {
      this(verb, object, fields, "", List.of(), "");
    }

    /** Rows share the sentence, so it shouldn't name the object. */
    public Action doing(String sentence) {
      return new Action(verb, object, fields, sentence, losses, input);
    }

    public Action losing(String... sentences) {
      return new Action(verb, object, fields, "", List.of(sentences), input);
    }

    /** What some buttons do, each sentence once. */
    public static String effects(Stream<Action> actions) {
      return actions
          .map(Action::effect)
          .filter(it -> !it.isEmpty())
          .distinct()
          .collect(Collectors.joining(" "));
    }

    public boolean asksFirst() {
      return !losses.isEmpty();
    }

    /** Tells it from the other actions of its page. */
    public String id() {
      return String.join(" ", fields.values());
    }
  }

  public record Column(String name, boolean number) {}

  /** By its {@code key}, a row keeps its identity when the page updates itself. */
  public record Row(String key, boolean warning, List<Cell> cells, List<Action> actions) {}

  /** Which rows a page has, and the addresses of other pages; empty where there is none. */
  public record Pages(String range, String first, String previous, String next, String last) {}

  /** What the template shows; {@code pages} is empty if all rows fit on one. */
  public record View(
      String id,
      String title,
      String empty,
      List<Column> columns,
      List<Row> rows,
      Optional<Pages> pages) {
    public boolean hasActions() {
      return rows.stream().anyMatch(row -> !row.actions.isEmpty());
    }

    /** What the buttons of its rows do. */
    public String effects() {
      return Action.effects(rows.stream().flatMap(row -> row.actions.stream()));
    }

    /** Whether a phone shows only name, status and gauge, because each row links to the rest. */
    public boolean isShort() {
      return rows.stream().noneMatch(row -> row.cells.getFirst().href.isEmpty());
    }
  }

  private final String title;
  private final String empty;
  private final List<T> items;
  private final Map<Column, Function<T, Cell>> columns = new LinkedHashMap<>();
  private final Map<Column, Function<T, String>> links = new HashMap<>(); // a search needs none
  private Function<T, List<Action>> actions = item -> List.of();
  private Predicate<T> warning = item -> false;
  private Function<T, String> keywords = item -> "";
  private Function<T, String> key = item -> shown(columns.values().iterator().next().apply(item));
  private int pageRows = PAGE_ROWS;

  /** {@code empty} is shown instead of a table without items. */
  public Table(String title, String empty, List<T> items) {
    this.title = title;
    this.empty = empty;
    this.items = items;
  }

  public Table<T> text(String column, Function<T, String> text) {
    return text(column, text, item -> "");
  }

  public Table<T> text(String column, Function<T, String> text, Function<T, String> note) {
    columns.put(new Column(column, false), item -> new Cell(text.apply(item), note.apply(item)));
    return this;
  }

  /** A column of links to other pages. */
  public Table<T> link(
      String column, Function<T, String> text, Function<T, String> note, Function<T, String> href) {
    text(column, text, note);
    links.put(new Column(column, false), href);
    return this;
  }

  /** A column of words with the sign and colour of their level. */
  public Table<T> status(
      String column,
      Function<T, Finding.Level> level,
      Function<T, String> word,
      Function<T, String> note) {
    columns.put(
        new Column(column, false),
        item ->
            new Cell(
                Wording.capital(word.apply(item)),
                note.apply(item),
                "",
                level.apply(item).style()));
    return this;
  }

  public Table<T> number(String column, ToLongFunction<T> number) {
    return figure(column, item -> Wording.number(number.applyAsLong(item)));
  }

  /** A column of numbers that are already written out. */
  public Table<T> figure(String column, Function<T, String> text) {
    columns.put(new Column(column, true), item -> new Cell(text.apply(item), ""));
    return this;
  }

  /** A column of bars. A {@code ratio} of 1 reaches the mark in their middle. */
  public Table<T> gauge(
      String column,
      Function<T, String> text,
      Function<T, String> note,
      ToDoubleFunction<T> ratio) {
    columns.put(
        new Column(column, false),
        item ->
            new Cell(
                text.apply(item),
                note.apply(item),
                "",
                "",
                OptionalInt.of((int) Math.min(100, Math.round(50 * ratio.applyAsDouble(item))))));
    return this;
  }

  /** A column of moments. */
  public Table<T> time(String column, Instant now, Function<T, Instant> moment) {
    return timeIfAny(column, now, moment.andThen(Optional::of));
  }

  public Table<T> timeIfAny(String column, Instant now, Function<T, Optional<Instant>> moment) {
    if (columns.isEmpty()) {
      key = item -> moment.apply(item).toString(); // the cell's text changes with its age
    }
    Function<T, Optional<When>> when = item -> moment.apply(item).map(it -> When.of(it, now));
    return text(
        column,
        item -> when.apply(item).map(When::relative).orElse(""),
        item -> when.apply(item).map(When::utc).orElse(""));
  }

  /** The buttons of a row. Only operators see them. */
  public Table<T> actions(Function<T, List<Action>> ofItem) {
    actions = ofItem;
    return this;
  }

  /** These rows are marked, and come first. */
  public Table<T> warnIf(Predicate<T> condition) {
    warning = condition;
    return this;
  }

  /** A search also finds rows by this text. It must hold nothing that the reader may not see. */
  public Table<T> searchAlso(Function<T, String> text) {
    keywords = text;
    return this;
  }

  /** Shorter pages, for a table that stands above a more important one. */
  public Table<T> pagesOf(int rows) {
    pageRows = rows;
    return this;
  }

  /** Its anchor on the page. */
  private String id() {
    return title.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-");
  }

  /** The field of the query that has the number of its page. */
  String pageField() {
    return id() + "-page";
  }

  int size() {
    return items.size();
  }

  /** The actions of all rows, also of those on other pages. */
  Stream<Action> allActions() {
    return items.stream().flatMap(item -> actions.apply(item).stream());
  }

  /**
   * The rows of one page.
   *
   * @param address has the search, and the number of each table's page
   * @param isCertain false if the rows may be out of date, so that none may be green
   */
  View view(Address address, boolean isCertain) {
    Search search = new Search(address.query().getOrDefault("q", ""));
    List<T> found =
        Stream.of(true, false)
            .flatMap(warns -> items.stream().filter(item -> warning.test(item) == warns))
            .filter(item -> search.isEmpty() || search.finds(searched(item)))
            .toList();
    int last = Math.max(1, (found.size() + pageRows - 1) / pageRows);
    String asked = address.query().getOrDefault(pageField(), "");
    // The table may have shrunk since the link was made.
    int page = asked.matches("[1-9][0-9]{0,8}") ? Math.min(last, Integer.parseInt(asked)) : 1;
    int from = (page - 1) * pageRows;
    int to = Math.min(found.size(), from + pageRows);
    IntFunction<String> href =
        other ->
            other == page || other < 1 || other > last
                ? ""
                : address.with(pageField(), other == 1 ? "" : "" + other).href() + "#" + id();
    Pages pages =
        new Pages(
            "%s–%s of %s"
                .formatted(
                    Wording.number(from + 1L), Wording.number(to), Wording.number(found.size())),
            href.apply(1),
            href.apply(page - 1),
            href.apply(page + 1),
            href.apply(last));
    return new View(
        id(),
        title,
        items.isEmpty() ? empty : "Nothing matches the search.",
        List.copyOf(columns.keySet()),
        found.subList(from, to).stream().map(item -> row(item, isCertain)).toList(),
        Optional.of(pages).filter(any -> last > 1));
  }

  private String searched(T item) {
    StringBuilder text = new StringBuilder(keywords.apply(item));
    columns.values().forEach(column -> text.append('\n').append(shown(column.apply(item))));
    return text.toString();
  }

  /** The note comes first, because it may be the tenant in {@code tenant/cluster}. */
  private static String shown(Cell cell) {
    return cell.note + "/" + cell.text;
  }

  private Cell linked(Cell cell, Column column, T item) {
    Function<T, String> href = links.get(column);
    return href == null ? cell : new Cell(cell.text, cell.note, href.apply(item), "");
  }

  private Row row(T item, boolean isCertain) {
    List<Cell> cells =
        columns.entrySet().stream()
            .map(column -> linked(column.getValue().apply(item), column.getKey(), item))
            .map(cell -> isCertain ? cell : cell.uncertain())
            .toList();
    return new Row(
        Wording.sentence(key.apply(item)), warning.test(item), cells, actions.apply(item));
  }
}
