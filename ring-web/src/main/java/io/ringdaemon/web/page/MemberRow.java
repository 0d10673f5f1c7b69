package io.ringdaemon.web.page;

import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A node of the cluster.
 *
 * @param state up, suspect, unheard, down, left or "in maintenance"
 * @param advice the runbook for its state; empty if it needs none
 * @param lastContact empty if this node has never heard it
 * @param href its own pages; empty if this is the node itself, or its address isn't known
 * @param life when its process started, if that runs; other programs don't tell
 * @param build its protocol level and the date of its commit, as far as they are known
 * @param disagreements rings that list its instances differently
 * @param plans its vote, its maintenance, and what would stop without it
 * @param forget the page that asks before it is forgotten; empty unless it is down or away
 */
public record MemberRow(
    String name,
    boolean self,
    String addr,
    String href,
    String zone,
    String state,
    String style,
    String advice,
    When since,
    Optional<When> lastContact,
    Optional<When> life,
    String release,
    String build,
    String relay,
    List<String> disagreements,
    List<String> plans,
    String forget) {

  private record Condition(String word, Level level, String advice) {}

  /** The state as a table shows it. */
  public String status() {
    return Wording.capital(state);
  }

  static MemberRow of(
      MemberStatus member,
      boolean isPlanned,
      Instant now,
      String href,
      List<String> disagreements,
      List<String> plans) {
    Condition condition = condition(member, isPlanned);
    return new MemberRow(
        Wording.shown(member.name()),
        member.self(),
        Wording.shown(member.addr()),
        href,
        Wording.shown(member.zone()),
        condition.word,
        condition.level.style(),
        condition.advice,
        When.of(member.since(), now),
        moment(member.lastContact(), now),
        moment(member.life(), now).filter(any -> member.up()),
        Wording.shown(member.build().version()),
        member.build().details(),
        member.relay().map(Wording::shown).orElse(""),
        disagreements,
        plans,
        member.up() || (member.state().equals("left") && !isPlanned)
            ? ""
            : Paths.forgetHost(member.name()));
  }

  private static Condition condition(MemberStatus member, boolean isPlanned) {
    if (isPlanned && !member.state().equals("alive")) {
      return new Condition("in maintenance", Level.NOTICE, ProblemCode.MAINTENANCE.runbook());
    }
    return switch (member.state()) {
      case "alive" -> new Condition("up", Level.WELL, "");
      case "left" -> new Condition("left", Level.NOTICE, "");
      case "suspect", MemberStatus.UNHEARD ->
          new Condition(member.state(), Level.WARNING, ProblemCode.HOST_SUSPECT.runbook());
      default -> new Condition("down", Level.ALARM, ProblemCode.HOST_DOWN.runbook());
    };
  }

  private static Optional<When> moment(Instant moment, Instant now) {
    return Optional.of(moment).filter(Instant.EPOCH::isBefore).map(it -> When.of(it, now));
  }
}
