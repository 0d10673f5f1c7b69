/** What commands share: the connection to a daemon, tables, prompts, signals and exit codes. */
@NullMarked
package io.ringdaemon.daemon.console;

import org.jspecify.annotations.NullMarked;
