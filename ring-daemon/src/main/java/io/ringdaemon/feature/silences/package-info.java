/** {@code silence}: mutes a known problem in the whole cluster for a while. */
@NullMarked
package io.ringdaemon.feature.silences;

import org.jspecify.annotations.NullMarked;
