package io.ringdaemon.kv;

import java.util.List;

/**
 * What makes one version of a map into another.
 *
 * @param entries those that are new or differ
 * @param dropped the IDs of those that are gone without a tombstone
 */
public record Difference<V>(V entries, List<String> dropped) {}
