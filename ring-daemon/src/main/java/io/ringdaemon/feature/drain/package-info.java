/** Hands over the work of a host before maintenance. */
@NullMarked
package io.ringdaemon.feature.drain;

import org.jspecify.annotations.NullMarked;
