package io.ringdaemon.daemon.assembly;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringdaemon.client.internal.SocketOwners;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds out whether a user is in the group {@link #NAME}. The host's files answer for most users. A
 * directory such as LDAP can hang, so it is asked only about a group or a user that they lack.
 * Blocks.
 *
 * @param etc the folder with the files {@code passwd} and {@code group}
 */
record WorkersGroup(Path etc) {
  static final String NAME = "ring-daemon-workers";

  // The columns of both files. The last is a user's own group, or a group's members.
  private static final int ROW_NAME = 0;
  private static final int ID = 2;
  private static final int OWN_GROUP = 3;
  private static final int MEMBERS = 3;

  private static final int MAX_ROW_BYTES = 1 << 20;

  enum Membership {
    MEMBER,
    OUTSIDER,
    NO_GROUP
  }

  /** Empty if only the directory can tell. */
  Optional<Membership> inFiles(long user) {
    return row("group", ROW_NAME, NAME).flatMap(group -> inFiles(user, group));
  }

  private Optional<Membership> inFiles(long user, List<String> group) {
    String id = Long.toString(user);
    Optional<List<String>> account = row("passwd", ID, id);
    if (account.filter(it -> it.get(OWN_GROUP).equals(group.get(ID))).isPresent()
        || members(group).map(this::idOf).anyMatch(id::equals)) {
      return Optional.of(Membership.MEMBER);
    }
    return account.isPresent() || unlisted(group).isEmpty()
        ? Optional.of(Membership.OUTSIDER)
        : Optional.empty();
  }

  /** May block for as long as the directory hangs. */
  Membership inDirectory(long user) {
    return row("group", ROW_NAME, NAME)
        .or(WorkersGroup::groupInDirectory)
        .map(group -> inFiles(user, group).orElseGet(() -> byNames(user, unlisted(group))))
        .orElse(Membership.NO_GROUP);
  }

  /** The user's name, if the file {@code passwd} has it. */
  Optional<String> nameOf(long user) {
    return row("passwd", ID, Long.toString(user)).map(List::getFirst);
  }

  private static Membership byNames(long user, List<String> members) {
    Optional<UserPrincipal> wanted = named(Long.toString(user));
    return wanted.isPresent() && members.stream().map(WorkersGroup::named).anyMatch(wanted::equals)
        ? Membership.MEMBER
        : Membership.OUTSIDER;
  }

  /** A member that the file {@code passwd} lacks stays as it is written, which may be as an ID. */
  private String idOf(String member) {
    return row("passwd", ROW_NAME, member).map(it -> it.get(ID)).orElse(member);
  }

  private List<String> unlisted(List<String> group) {
    return members(group).filter(it -> row("passwd", ROW_NAME, it).isEmpty()).toList();
  }

  private static Stream<String> members(List<String> group) {
    return Stream.of(group.get(MEMBERS).split(",", -1)).filter(it -> !it.isEmpty());
  }

  private Optional<List<String>> row(String file, int column, String value) {
    return SocketOwners.rowOf(etc.resolve(file).toString(), ":", column, value);
  }

  /** Java can tell that the group exists, but only {@code getent} lists its members. */
  private static Optional<List<String>> groupInDirectory() {
    try {
      var _ = lookups().lookupPrincipalByGroupName(NAME);
      Process getent =
          new ProcessBuilder("getent", "group", NAME)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      try (InputStream output = getent.getInputStream()) {
        String row = new String(output.readNBytes(MAX_ROW_BYTES), UTF_8).strip();
        return Optional.of(List.of(row.split(":", -1))).filter(it -> it.size() > MEMBERS);
      } finally {
        getent.destroy();
      }
    } catch (IOException noSuchGroup) {
      return Optional.empty();
    }
  }

  /** By its name or ID. */
  private static Optional<UserPrincipal> named(String user) {
    try {
      return Optional.of(lookups().lookupPrincipalByName(user));
    } catch (IOException noSuchUser) {
      return Optional.empty();
    }
  }

  private static UserPrincipalLookupService lookups() {
    return FileSystems.getDefault().getUserPrincipalLookupService();
  }
}
