/** Whole daemons in virtual time: docs/dev/simulation.md, "Whole daemons". */
package io.ringdaemon.whole;
