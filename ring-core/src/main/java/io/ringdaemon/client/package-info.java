/**
 * The client library: {@link io.ringdaemon.client.Candidate} elects a leader, {@link
 * io.ringdaemon.client.Worker} shares a list of items, {@link io.ringdaemon.client.Once} runs a
 * task once in each period, and {@link io.ringdaemon.client.Registration} shares the keys of a
 * ring. Each of them begins with an example. {@link io.ringdaemon.client.RingClient} looks up the
 * owners of keys without joining the ring. docs/clients.md is the guide.
 *
 * <p>Only this package of ring-core and its subpackage have threads and sockets. The subpackage
 * {@code internal} isn't for applications.
 */
@NullMarked
package io.ringdaemon.client;

import org.jspecify.annotations.NullMarked;
