package io.ringdaemon.daemon.config;

/** The option {@code zone_awareness_enabled}, which is written as auto, true or false. */
public enum ZoneAwareness {
  /** The same as leaving the option out. */
  AUTO,
  ON,
  OFF
}
