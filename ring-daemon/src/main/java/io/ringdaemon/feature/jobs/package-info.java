/** Cron jobs and services that run on one host (docs/jobs.md): API, page and commands. */
@NullMarked
package io.ringdaemon.feature.jobs;

import org.jspecify.annotations.NullMarked;
