/**
 * Commands and webhooks that run when this node's instance begins or ceases to lead: {@link
 * io.ringdaemon.daemon.hooks.Hooks}. Those of features: {@link
 * io.ringdaemon.daemon.hooks.EventHooks}.
 */
@NullMarked
package io.ringdaemon.daemon.hooks;

import org.jspecify.annotations.NullMarked;
