/**
 * The client library: {@link io.ringdaemon.client.RingClient} follows a ring of a ring-daemon and
 * looks up the owners of keys in the application's own memory. With a {@link
 * io.ringdaemon.client.Registration} a process becomes an instance itself. docs/clients.md has
 * examples.
 *
 * <p>It is the only package of ring-core that has threads and sockets.
 */
@NullMarked
package io.ringdaemon.client;

import org.jspecify.annotations.NullMarked;
