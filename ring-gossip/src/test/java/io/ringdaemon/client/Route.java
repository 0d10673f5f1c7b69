package io.ringdaemon.client;

import io.ringdaemon.client.DaemonChoice.Fallbacks;
import io.ringdaemon.client.DaemonChoice.Target;
import java.util.List;

/** Gives the simulation a worker's {@link DaemonChoice}, which isn't public. */
public final class Route {
  private final DaemonChoice choice = new DaemonChoice();

  /** One request. */
  public final class Attempt {
    private final Target target;

    private Attempt(Target target) {
      this.target = target;
    }

    public boolean isOwn() {
      return target.isOwn();
    }

    public String url() {
      return target.url();
    }

    public boolean waits() {
      return target.waits();
    }

    public long timeout() {
      return target.timeout();
    }

    public void onAnswer() {
      choice.onAnswer(target);
    }

    public void onMiss(long sent, long now) {
      choice.onMiss(target, target.isOverdue(now - sent), now);
    }
  }

  public void nameFallbacks(List<String> urls) {
    choice.onNamed(new Fallbacks(urls, ""));
  }

  public Attempt next(boolean waits, long now) {
    return new Attempt(choice.next(waits, now));
  }

  public void onLease(long sent, long length) {
    choice.onLease(sent, length);
  }

  public Attempt beside(long now) {
    return new Attempt(choice.beside(now));
  }
}
