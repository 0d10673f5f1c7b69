package io.ringdaemon.gossip.replica;

/**
 * The version of an entry: its id, timestamp and hash.
 *
 * @param timestamp Unix seconds; the later version of an entry wins
 * @param hash of the whole entry (docs/dev/formats.md)
 */
public record Stamp(String id, long timestamp, long hash) {}
