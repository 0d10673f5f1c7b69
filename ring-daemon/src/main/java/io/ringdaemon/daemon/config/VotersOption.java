package io.ringdaemon.daemon.config;

import java.util.List;

/**
 * The option {@code voters}: a list, or {@code auto}, which is the same as leaving the option out.
 *
 * @param addresses empty with {@code auto}
 */
public record VotersOption(boolean isAuto, List<String> addresses) {
  static final VotersOption AUTO = new VotersOption(true, List.of());

  public VotersOption {
    addresses = List.copyOf(addresses);
  }

  static VotersOption of(List<String> addresses) {
    return new VotersOption(false, addresses);
  }
}
