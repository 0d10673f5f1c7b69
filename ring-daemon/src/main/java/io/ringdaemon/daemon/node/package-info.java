/**
 * What all parts of a running daemon share: its host, its gossip, and questions to its peers. Begin
 * with {@code NodeContext}.
 */
@NullMarked
package io.ringdaemon.daemon.node;

import org.jspecify.annotations.NullMarked;
