package io.ringdaemon.web;

import java.util.List;

/**
 * The functions of a daemon that HTTP handlers use. A handler that needs only one part depends only
 * on that interface.
 *
 * <p><b>Threading:</b> any thread; nothing blocks. Stages never complete on the daemon's loop, so
 * callbacks may build responses.
 */
public interface Service extends DaemonState, Changes, Leases, MeshService {
  /** The features that run. */
  List<Feature> features();
}
