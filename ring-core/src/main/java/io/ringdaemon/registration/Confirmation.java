package io.ringdaemon.registration;

import java.time.Duration;

/**
 * The daemon's answer to a registration or renewal.
 *
 * @param registration as it is in effect, with its date
 * @param validFor how long the process may act on it, counted from before it sent the request
 */
public record Confirmation(RegistrationRequest registration, Duration validFor) {}
