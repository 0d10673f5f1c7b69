package io.ringdaemon.feature.workers;

import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.web.http.HttpProblem;
import java.util.List;

/** How the API for a pool's workers differs from that for an election's candidates. */
public interface WorkerKind {
  /** The kind of the tables that have these workers. */
  PoolKind poolKind();

  /** What messages call one of them. */
  String noun();

  /** The fields that a renewal may have in addition to the common ones. */
  List<String> extraFields();

  /** Throws a problem unless a pool or election may have this name. */
  void checkName(String name);

  /** The answer for a name that doesn't exist. {@code shown} is safe to print. */
  HttpProblem notFound(String shown);
}
