package io.ringdaemon.web.page;

import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Wording;
import java.util.List;

/**
 * All events that a ring remembers, with a search.
 *
 * @param action the page of the ring
 * @param search as the user has typed it
 */
public record EventsPage(
    Frame frame, String ring, String action, String search, List<RingPage.EventRow> events) {
  static String render(PageData data, RingStatus status, String typed) {
    String path = Paths.ring(status.name());
    String name = Wording.shown(status.name());
    Search search = new Search(typed);
    var page =
        new EventsPage(
            Frame.of(data, path, "Events of " + name, "")
                .following(status)
                .at(new Address(path).with("events", "all").with("q", typed).href())
                .unhurried(),
            name,
            path,
            typed,
            RingPage.rows("", status.events(), status.now()).stream()
                .filter(it -> search.finds(String.join("\n", it.instance(), it.text(), it.moved())))
                .toList());
    return Templates.render(data, "allEvents", page);
  }
}
