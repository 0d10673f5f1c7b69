/**
 * <b>Internal: not for applications.</b> What the client library and the commands of ring-daemon
 * share: finding a daemon, HTTP, tokens, TLS, and renewing a registration. Its types are public
 * only because the commands are in another module. They may change in any release, and no public
 * signature of {@code io.ringdaemon.client} mentions them.
 */
@NullMarked
package io.ringdaemon.client.internal;

import org.jspecify.annotations.NullMarked;
