/** What the lifecycler shares with a ring's member. No stable API. */
@NullMarked
package io.ringdaemon.lifecycle.internal;

import org.jspecify.annotations.NullMarked;
