/**
 * The client library: {@link io.ringdaemon.client.RingClient} follows a ring of a ring-daemon and
 * looks up the owners of keys in the application's own memory. With a {@link
 * io.ringdaemon.client.Registration} a process becomes an instance itself. docs/clients.md has
 * examples.
 *
 * <p>Only this package of ring-core and its subpackage have threads and sockets. The subpackage
 * {@code internal} isn't for applications.
 */
@NullMarked
package io.ringdaemon.client;

import org.jspecify.annotations.NullMarked;
