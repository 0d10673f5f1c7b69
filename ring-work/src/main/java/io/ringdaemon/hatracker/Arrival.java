package io.ringdaemon.hatracker;

/**
 * When samples arrived, and their timestamps.
 *
 * @param nanos elapsed time
 * @param earliest the earliest timestamp, in Unix milliseconds
 * @param newest the latest timestamp, in Unix milliseconds
 */
public record Arrival(long nanos, long earliest, long newest) {}
