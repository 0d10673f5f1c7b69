/** Parts of jobs that the daemon uses too. This is no stable API. */
@NullMarked
package io.ringdaemon.job.internal;

import org.jspecify.annotations.NullMarked;
