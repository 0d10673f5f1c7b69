/**
 * Features that only watch and warn: of crashes, kept files, rival leaders and a restored store.
 */
@NullMarked
package io.ringdaemon.daemon.warnings;

import org.jspecify.annotations.NullMarked;
