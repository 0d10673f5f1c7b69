/**
 * Random and altered input for whatever decodes bytes from the network. {@link
 * io.ringdaemon.fuzz.FuzzSeeds} says how much of it a test tries.
 */
package io.ringdaemon.fuzz;
