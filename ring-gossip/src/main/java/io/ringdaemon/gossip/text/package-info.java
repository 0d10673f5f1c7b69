/** How the daemon and its commands read the files that people write. */
@NullMarked
package io.ringdaemon.gossip.text;

import org.jspecify.annotations.NullMarked;
