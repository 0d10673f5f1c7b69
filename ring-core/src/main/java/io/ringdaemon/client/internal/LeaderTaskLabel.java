package io.ringdaemon.client.internal;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The label in which an instance names the tasks that it would run as the leader of its ring. */
public final class LeaderTaskLabel {
  public static final String NAME = "leader-tasks";

  /** No task has this name, because {@link #write} replaces its brackets. */
  private static final String NONE = "(none)";

  private LeaderTaskLabel() {}

  /** The label's value, in ASCII. */
  public static String write(Collection<String> tasks) {
    return tasks.isEmpty()
        ? NONE
        : tasks.stream()
            .map(it -> it.replaceAll("[^\\w.$#-]", "_"))
            .sorted()
            .collect(Collectors.joining(","));
  }

  /** Empty if the instance doesn't say which tasks it has. */
  public static Optional<List<String>> read(Map<String, String> labels) {
    return Optional.ofNullable(labels.get(NAME))
        .map(value -> Stream.of(value.split(",", -1)).filter(it -> !it.equals(NONE)).toList());
  }
}
