package io.ringdaemon.spring;

import io.ringdaemon.client.FakeRing;
import io.ringdaemon.client.Once;
import io.ringdaemon.client.PoolTransport;
import io.ringdaemon.client.Registration;
import io.ringdaemon.client.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/** What the starter asks of the daemon of this host, or of the fake in a test. */
interface Daemon {
  Registration.Builder registration() throws IOException;

  Worker.Builder worker(String pool) throws IOException;

  /** Runs the task on this thread if this process gets the turn. */
  void once(ScheduledJob job, Optional<DueTimes> times, Task task) throws Exception;

  /** The work of one turn. */
  interface Task {
    void run(long epoch) throws Exception;
  }

  /** How long other hosts need to hear that an instance has left. */
  Duration leaveDelay();

  /** The daemon that the properties name, or else the one that the client library finds. */
  record Real(String ring, RingDaemonProperties properties) implements Daemon {
    @Override
    public Registration.Builder registration() throws IOException {
      Registration.Builder builder = Registration.builder(ring);
      RingDaemonProperties.text(properties.url()).ifPresent(builder::daemon);
      RingDaemonProperties.text(properties.token()).ifPresent(builder::token);
      return properties.caFile() == null ? builder : builder.caFile(properties.caFile());
    }

    @Override
    public Worker.Builder worker(String pool) throws IOException {
      Worker.Builder builder = Worker.of(pool);
      RingDaemonProperties.text(properties.url()).ifPresent(builder::daemon);
      RingDaemonProperties.text(properties.token()).ifPresent(builder::token);
      return properties.caFile() == null ? builder : builder.caFile(properties.caFile());
    }

    @Override
    public void once(ScheduledJob job, Optional<DueTimes> times, Task task) throws Exception {
      Once once = Once.of(job.name(), job.every()).application(ring);
      RingDaemonProperties.text(properties.url()).ifPresent(once::daemon);
      RingDaemonProperties.text(properties.token()).ifPresent(once::token);
      if (properties.caFile() != null) {
        once.caFile(properties.caFile());
      }
      Once.Task<Exception> turn = () -> task.run(Once.epoch());
      if (times.isEmpty()) {
        once.run(turn);
      } else if (times.get().next().isEmpty()) {
        once.run(times.get().due(), turn);
      } else {
        once.run(times.get().due(), times.get().next().get(), turn);
      }
    }

    @Override
    public Duration leaveDelay() {
      return properties.leaveDelay();
    }
  }

  /** Grants every turn, so that a test can call a scheduled method as often as it likes. */
  record Fake(FakeRing ring) implements Daemon {
    static final String EFFECT =
        "each instance leads, owns all keys and runs every @RunOnce method, and no worker gets an item";

    /** The only way in which a message may recommend the fake. */
    static final String ADVICE =
        "Only in tests, ring-daemon.fake=true replaces the daemon. Then " + EFFECT + ".";

    private static final AtomicLong EPOCHS = new AtomicLong();

    /** The answer to a worker that holds nothing, and to the question who holds an item. */
    private static final PoolTransport.Response NO_ITEMS =
        new PoolTransport.Response(
            200, "{\"version\":1,\"leaseMillis\":86400000,\"hold\":{},\"release\":{}}");

    @Override
    public Registration.Builder registration() {
      return ring.registration("self", "localhost");
    }

    @Override
    public Worker.Builder worker(String pool) {
      return Worker.of(pool).transport((method, path, json, timeout) -> NO_ITEMS);
    }

    @Override
    public void once(ScheduledJob job, Optional<DueTimes> times, Task task) throws Exception {
      task.run(EPOCHS.incrementAndGet());
    }

    @Override
    public Duration leaveDelay() {
      return Duration.ZERO;
    }
  }
}
