/**
 * The table under locks and jobs: {@link io.ringdaemon.table.SharedTable}, in gossip and in stores.
 *
 * <p><b>Plumbing of the daemon, not for applications.</b>
 */
@NullMarked
package io.ringdaemon.table;

import org.jspecify.annotations.NullMarked;
