/**
 * What the daemon knows of etcd, without its libraries. Only the package {@code client} has them.
 */
@NullMarked
package io.ringdaemon.store.etcd;

import org.jspecify.annotations.NullMarked;
