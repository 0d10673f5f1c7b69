package io.ringdaemon.web.http;

import java.net.InetSocketAddress;
import java.util.concurrent.CompletionStage;

/**
 * What the users of this host may do while no accounts are configured. Any thread; never blocks.
 */
public interface LocalRights {
  /** The user who has the client's end of a connection. One who isn't known is a reader. */
  CompletionStage<Identity> identify(InetSocketAddress server, InetSocketAddress client);

  /** The daemon has refused the work of this user, who is only a reader. */
  void onRefusedWork(Identity user);
}
