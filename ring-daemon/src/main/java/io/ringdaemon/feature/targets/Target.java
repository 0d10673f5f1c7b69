package io.ringdaemon.feature.targets;

/**
 * A scrape target.
 *
 * @param labels a JSON object; the targets of a group share it
 * @param point the hash of its key
 */
record Target(String address, String labels, int point) {}
