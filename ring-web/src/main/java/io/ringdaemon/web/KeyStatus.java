package io.ringdaemon.web;

import java.time.Instant;
import java.util.List;

/**
 * A key of the gossip store. {@code version} counts its changes on this node.
 *
 * @param deleted whether the key was deleted and not written again
 * @param text its value with its tombstones, in parts that are made when they are read
 */
public record KeyStatus(
    String key,
    String codec,
    long version,
    int bytes,
    int entries,
    int tombstones,
    Instant updated,
    boolean deleted,
    List<String> text) {}
