/**
 * Proof that a client's process has crashed, so that its work can move before its lease ends. The
 * guards of commands give the other kind of proof: see {@code io.ringdaemon.daemon.work.Guard}.
 */
@NullMarked
package io.ringdaemon.daemon.proof;

import org.jspecify.annotations.NullMarked;
