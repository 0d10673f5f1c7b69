package io.ringdaemon.store.etcd;

import java.util.List;

/**
 * The voting members of an etcd, by their names.
 *
 * @param here those on this host
 * @param down those on other hosts that have lost contact; only known if any member is here
 */
public record EtcdMajority(int members, List<String> here, List<String> down) {
  public int needed() {
    return members / 2 + 1;
  }

  /** How many members would run without this host. */
  public int left() {
    return members - here.size() - down.size();
  }
}
