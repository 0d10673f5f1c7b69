/** What keeps tables from losing data. Not for applications, and not promised to stay. */
@NullMarked
package io.ringdaemon.table.internal;

import org.jspecify.annotations.NullMarked;
