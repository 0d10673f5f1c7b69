package io.ringdaemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;

/**
 * Names and formats that users, their programs and their data rely on, one per line of a file in
 * {@code src/test/resources/released}. Lines are never removed, so one list covers all releases.
 * With each release, copy the new lists from {@code target/released}.
 */
public final class Released {
  private Released() {}

  /** Fails if {@code current} lacks a line of the released list {@code name}. */
  public static void assertKept(String name, SortedSet<String> current) throws IOException {
    Path copy = Path.of("target/released", name);
    Files.createDirectories(copy.getParent());
    Files.write(copy, current);

    List<String> missing =
        new ArrayList<>(Files.readAllLines(Path.of("src/test/resources/released", name)));
    missing.removeAll(current);
    assertThat(missing)
        .as(
            "Users rely on these lines of released/%s. Restore the old name, or keep it as an alias"
                + " of the new one. Change the list only if all that worked still works.",
            name)
        .isEmpty();
  }
}
