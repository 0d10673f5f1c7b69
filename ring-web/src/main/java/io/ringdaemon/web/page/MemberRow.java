package io.ringdaemon.web.page;

import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A node of the cluster.
 *
 * @param state up, suspect, down or left
 * @param href its own pages; empty if this is the node itself, or its address isn't known
 * @param life when its process started; other programs don't tell
 * @param build its protocol level and the date of its commit, as far as they are known
 * @param disagreements rings that list its instances differently
 * @param plans its maintenance, and what would stop without it
 */
public record MemberRow(
    String name,
    boolean self,
    String addr,
    String href,
    String zone,
    String state,
    String style,
    When since,
    When lastContact,
    Optional<When> life,
    String release,
    String build,
    String relay,
    List<String> disagreements,
    List<String> plans) {

  /** The state as a table shows it. */
  public String status() {
    return Wording.capital(state);
  }

  static MemberRow of(
      MemberStatus member,
      Instant now,
      String href,
      List<String> disagreements,
      List<String> plans) {
    return new MemberRow(
        Wording.shown(member.name()),
        member.self(),
        Wording.shown(member.addr()),
        href,
        Wording.shown(member.zone()),
        switch (member.state()) {
          case "alive" -> "up";
          case "dead" -> "down";
          default -> Wording.shown(member.state());
        },
        switch (member.state()) {
          case "alive" -> "well";
          case "suspect" -> "warning";
          case "left" -> "notice";
          default -> "alarm";
        },
        When.of(member.since(), now),
        When.of(member.lastContact(), now),
        Optional.of(member.life()).filter(Instant.EPOCH::isBefore).map(life -> When.of(life, now)),
        Wording.shown(member.build().version()),
        member.build().details(),
        member.relay().map(Wording::shown).orElse(""),
        disagreements,
        plans);
  }
}
