/**
 * {@code ring-daemon init}: from a host without a configuration to a node of a protected cluster.
 */
@NullMarked
package io.ringdaemon.daemon.setup;

import org.jspecify.annotations.NullMarked;
