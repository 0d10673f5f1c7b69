package io.ringdaemon.spring.base;

import io.ringdaemon.spring.RunOnce;

/** Base classes in another package than their beans. */
public final class Purges {
  private Purges() {}

  public static class PackagePrivate {
    @RunOnce(value = "purge", every = "1h")
    void purge() {}
  }

  public static class Protected {
    @RunOnce(value = "purge", every = "1h")
    protected void purge() {}
  }

  public static void call(Protected bean) {
    bean.purge();
  }
}
