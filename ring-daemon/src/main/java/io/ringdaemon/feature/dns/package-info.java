/** Names for the leader and the members of each ring (docs/dns.md). */
@NullMarked
package io.ringdaemon.feature.dns;

import org.jspecify.annotations.NullMarked;
