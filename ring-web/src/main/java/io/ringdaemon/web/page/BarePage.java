package io.ringdaemon.web.page;

import io.ringdaemon.web.health.Wording;

/** An error for people who may not see anything of this node: no names, no links, no release. */
public record BarePage(String title, String detail) {
  public static String render(String title, String detail) {
    return Templates.render(
        "", "bare", new BarePage(title, Wording.stop(Wording.capital(Wording.sentence(detail)))));
  }
}
