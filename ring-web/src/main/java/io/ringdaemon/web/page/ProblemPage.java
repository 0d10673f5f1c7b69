package io.ringdaemon.web.page;

import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Request;
import java.util.List;

/**
 * An error.
 *
 * @param rings links to all rings, if the page wasn't found
 */
public record ProblemPage(
    Frame frame, int status, String title, String detail, List<Frame.Link> rings, String back) {

  public static String render(
      Snapshot snapshot, Request request, int status, String title, String detail, String back) {
    PageData data = PageData.of(snapshot, request);
    Frame frame = Frame.of(data, request.path(), title, "").still();
    return Templates.render(
        data,
        "problem",
        new ProblemPage(
            frame,
            status,
            title,
            Wording.stop(Wording.capital(Wording.sentence(detail))),
            status == 404
                ? frame.links().stream().filter(link -> link.href().endsWith("/ring")).toList()
                : List.of(),
            back));
  }
}
