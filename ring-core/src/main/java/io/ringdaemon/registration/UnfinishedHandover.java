package io.ringdaemon.registration;

/**
 * A process of this host that may have data which no other instance has yet.
 *
 * @param expired whether it has stopped renewing its registration
 */
public record UnfinishedHandover(
    String ring, String id, HandoverProgress progress, boolean expired) {}
