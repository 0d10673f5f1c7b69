/**
 * Decides which host runs a job (docs/jobs.md). {@link io.ringdaemon.job.JobRules} has the rules,
 * {@link io.ringdaemon.job.JobKeeper} applies them on the leader, and {@link
 * io.ringdaemon.job.JobMember} answers the commands of one host. {@link io.ringdaemon.job.RunKind}
 * shows why a service never runs on two hosts.
 *
 * <p><b>Plumbing of the daemon, not for applications.</b>
 */
@NullMarked
package io.ringdaemon.job;

import org.jspecify.annotations.NullMarked;
