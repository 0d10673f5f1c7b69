package io.ringdaemon.web.page;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.health.ProblemList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Asks for how long and why a problem is to be silenced.
 *
 * @param subjects those that have the problem now; the first is preselected
 */
public record SilenceForm(Frame frame, ProblemCode code, List<String> subjects) {
  private static final int MAX_SUBJECTS = 100;

  static String render(PageData data, ProblemCode code, String subject) {
    Stream<String> present =
        data.judge().cases().stream()
            .filter(it -> it.code() == code && !it.isSilenced())
            .map(Judge.Case::subject);
    List<String> subjects =
        Stream.concat(Stream.of(subject).filter(it -> !it.isEmpty()), present)
            .distinct()
            .limit(MAX_SUBJECTS)
            .toList();
    Frame frame = Frame.of(data, "/health", "Silence " + code.word() + "?", "").still();
    return Templates.render(data, "silence", new SilenceForm(frame, code, subjects));
  }

  /** The address of the form for a finding of the part {@code owner}; empty if it is no problem. */
  public static String href(Finding finding, String owner) {
    if (!finding.isWarning() || finding.code() == ProblemCode.INFO) {
      return "";
    }
    return new Address("/health")
        .with("silence", finding.code().word())
        .with("subject", ProblemList.subjectsOf(finding, owner).getFirst())
        .href();
  }
}
