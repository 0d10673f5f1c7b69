/** Changes which hosts form a cluster: replaces voters, and retires a host. */
@NullMarked
package io.ringdaemon.feature.hosts;

import org.jspecify.annotations.NullMarked;
