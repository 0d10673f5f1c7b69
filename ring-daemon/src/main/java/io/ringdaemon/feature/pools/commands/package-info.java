/** The commands {@code pool} and {@code work}, and the files from which lists are read. */
@NullMarked
package io.ringdaemon.feature.pools.commands;

import org.jspecify.annotations.NullMarked;
