package io.ringdaemon.web;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Something an operator should know: what is wrong, its effect, and what to do.
 *
 * @param subject the pool, election or other thing that it is about; empty if that is the ring, the
 *     feature or the node that reports it
 * @param tag short form for titles and menus, such as "1 down"; empty if it isn't a problem
 * @param forget ids of instances that can be forgotten, if that helps
 * @param command a command that helps; may be empty
 * @param hosts the nodes that it is about. If all of them are down, pages show it as a consequence
 *     of that. An empty name stands for a cause on no known node
 */
public record Finding(
    ProblemCode code,
    Level level,
    String subject,
    String tag,
    String what,
    String effect,
    String action,
    List<String> forget,
    String command,
    Set<String> hosts,
    Reporting reporting,
    Details details) {
  private static final int MAX_NAMES = 10;
  private static final Pattern NEXT_SENTENCE = Pattern.compile("(?<=\\.) (?=[A-Z])");

  /** Where to learn more: a page for browsers, and a command for terminals. Either may be empty. */
  public record Details(String href, String command) {
    static final Details NONE = new Details("", "");
  }

  /**
   * What the hook {@code on_problem} needs to know beside the text.
   *
   * @param kind tells apart the ways in which a problem with one code arises. It is a key for
   *     decisions, which no page or message shows; may be empty
   * @param stopsWork whether some of the users' work has stopped
   * @param parts a finding for each thing that it lists, such as jobs, if each of them is a problem
   *     of its own
   */
  public record Reporting(String kind, boolean stopsWork, List<Finding> parts) {
    static final Reporting NONE = new Reporting("", false, List.of());
  }

  /** How bad. */
  public enum Level {
    WELL("✓", "Healthy"),
    NOTICE("●", "Notice"),
    WARNING("▲", "Warning"),
    ALARM("✖", "Critical");

    private final String sign;
    private final String word;

    Level(String sign, String word) {
      this.sign = sign;
      this.word = word;
    }

    /** A shape, so that colour is not the only sign. */
    public String sign() {
      return sign;
    }

    public String word() {
      return word;
    }

    /** As in the API and in metrics. */
    public String apiWord() {
      return word.toLowerCase(java.util.Locale.ROOT);
    }

    /** Class of the style sheet. */
    public String style() {
      return name().toLowerCase(java.util.Locale.ROOT);
    }
  }

  public Finding(
      ProblemCode code, Level level, String tag, String what, String effect, String action) {
    this(code, level, tag, what, effect, action, List.of(), "");
  }

  public Finding(
      ProblemCode code,
      Level level,
      String tag,
      String what,
      String effect,
      String action,
      List<String> forget,
      String command) {
    this(
        code,
        level,
        "",
        tag,
        what,
        effect,
        action,
        forget,
        command,
        Set.of(),
        Reporting.NONE,
        Details.NONE);
  }

  /** Something that may be as intended. It changes neither health nor alerts. */
  public static Finding notice(ProblemCode code, String what, String effect, String action) {
    return new Finding(code, Level.NOTICE, "", what, effect, action);
  }

  /** What a page says at its top about one thing. It isn't in the list of problems. */
  public static Finding banner(Level level, String tag, String what, String effect, String action) {
    return new Finding(ProblemCode.INFO, level, tag, what, effect, action);
  }

  /** Tells a limited account what it has of one kind, such as "pools". Empty without names. */
  public static Optional<Finding> inventory(String kind, List<String> names) {
    String first = String.join(", ", names.subList(0, Math.min(MAX_NAMES, names.size())));
    String more = names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "";
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(
            notice(
                ProblemCode.INFO, "This account's %s: %s%s.".formatted(kind, first, more), "", ""));
  }

  /** The first sentence of {@link #what}. */
  public String headline() {
    return NEXT_SENTENCE.split(what, 2)[0];
  }

  /** The further sentences of {@link #what}; may be empty. */
  public String afterHeadline() {
    return what.substring(headline().length()).strip();
  }

  /** False for a {@link #notice}. */
  public boolean needsAttention() {
    return !tag.isEmpty() || isWarning();
  }

  /** Whether it is a warning or worse, so that the node isn't healthy. */
  public boolean isWarning() {
    return level.compareTo(Level.WARNING) >= 0;
  }

  public Finding withSubject(String name) {
    return new Finding(
        code, level, name, tag, what, effect, action, forget, command, hosts, reporting, details);
  }

  /** A notice has no tag. */
  public Finding atLevel(Level next) {
    String nextTag = next == Level.NOTICE ? "" : tag;
    return new Finding(
        code, next, subject, nextTag, what, effect, action, forget, command, hosts, reporting,
        details);
  }

  public Finding withText(String newWhat, String newEffect, String newAction) {
    return new Finding(
        code, level, subject, tag, newWhat, newEffect, newAction, forget, command, hosts, reporting,
        details);
  }

  public Finding about(Collection<String> nodes) {
    return new Finding(
        code,
        level,
        subject,
        tag,
        what,
        effect,
        action,
        forget,
        command,
        Collections.unmodifiableSet(new TreeSet<>(nodes)),
        reporting,
        details);
  }

  /** See {@link Reporting#parts}. */
  public Finding listing(List<Finding> parts) {
    return with(new Reporting(reporting.kind, reporting.stopsWork, parts));
  }

  /** See {@link Reporting#kind}. */
  public Finding ofKind(String kind) {
    return with(new Reporting(kind, reporting.stopsWork, reporting.parts));
  }

  public boolean isOfKind(String kind) {
    return reporting.kind.equals(kind);
  }

  public Finding stoppingWork() {
    return stoppingWorkIf(true);
  }

  public Finding stoppingWorkIf(boolean stops) {
    return with(new Reporting(reporting.kind, stops, reporting.parts));
  }

  public boolean stopsWork() {
    return reporting.stopsWork;
  }

  private Finding with(Reporting next) {
    return new Finding(
        code, level, subject, tag, what, effect, action, forget, command, hosts, next, details);
  }

  public Finding with(Details more) {
    return new Finding(
        code, level, subject, tag, what, effect, action, forget, command, hosts, reporting, more);
  }

  /** What to do, for a reader who can't follow a link. */
  public String actionInTerminal() {
    return details.command.isEmpty()
        ? action
        : (action + " See where and why: " + details.command).strip();
  }
}
