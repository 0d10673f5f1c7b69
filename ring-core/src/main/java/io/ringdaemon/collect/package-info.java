/** Collections that the JDK lacks. */
@NullMarked
package io.ringdaemon.collect;

import org.jspecify.annotations.NullMarked;
