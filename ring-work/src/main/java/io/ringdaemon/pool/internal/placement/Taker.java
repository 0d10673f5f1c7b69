package io.ringdaemon.pool.internal.placement;

/**
 * A responsive worker, as the {@link Planner} sees it.
 *
 * @param capacity how many items it takes at most
 * @param size its share, relative to those of the others
 * @param waiting whether its join delay hasn't passed
 * @param lastChoice whether items have failed on it that work elsewhere, or workers keep crashing
 *     on its host
 */
public record Taker(
    String id, int capacity, int size, String zone, boolean waiting, boolean lastChoice) {}
