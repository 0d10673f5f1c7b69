/**
 * The table under locks and jobs: {@link io.ringdaemon.table.SharedTable}, in gossip and in stores.
 */
@NullMarked
package io.ringdaemon.table;

import org.jspecify.annotations.NullMarked;
