package io.ringdaemon.pool;

import java.util.List;
import java.util.Map;

/**
 * What changes hands in the next version.
 *
 * @param grants from free items to the IDs of workers
 * @param recalls items whose workers are told to release them
 */
record Moves(Map<String, String> grants, List<String> recalls) {}
