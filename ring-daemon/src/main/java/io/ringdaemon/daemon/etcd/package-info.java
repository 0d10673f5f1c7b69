/**
 * Keeps a daemon from using another cluster of etcd, or an older history of its own. Begin with
 * {@code HistoryRule}.
 */
@NullMarked
package io.ringdaemon.daemon.etcd;

import org.jspecify.annotations.NullMarked;
