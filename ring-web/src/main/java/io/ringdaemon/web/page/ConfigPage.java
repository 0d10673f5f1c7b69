package io.ringdaemon.web.page;

import io.ringdaemon.web.DaemonState.Configuration;

/** The configuration in use, without secrets. */
public record ConfigPage(Frame frame, String difference, String whole, String defaults) {
  static String render(PageData data, Configuration configuration) {
    return Templates.render(
        data,
        "config",
        new ConfigPage(
            Frame.of(data, "/config", "Configuration", "").still(),
            configuration.difference(),
            configuration.whole(),
            configuration.defaults()));
  }
}
