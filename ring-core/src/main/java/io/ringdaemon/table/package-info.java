/** A table in gossip that only a ring's leader changes, for locks and jobs. */
@NullMarked
package io.ringdaemon.table;

import org.jspecify.annotations.NullMarked;
