/** What pools and jobs share about leases. Not for applications, and not promised to stay. */
@NullMarked
package io.ringdaemon.lease.internal;

import org.jspecify.annotations.NullMarked;
