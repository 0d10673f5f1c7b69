package io.ringdaemon.spring;

import io.ringdaemon.client.FakeRing;
import io.ringdaemon.client.Once;
import io.ringdaemon.client.Registration;
import java.io.IOException;
import java.time.Duration;
import org.springframework.boot.context.properties.PropertyMapper;

/** What the starter asks of the daemon of this host, or of the fake in a test. */
interface Daemon {
  Registration.Builder registration() throws IOException;

  /** Runs the task if this process gets the turn, and returns whether it has. */
  boolean once(String job, Duration every, Once.Task<Exception> task) throws Exception;

  /** How long other hosts need to hear that an instance has left. */
  Duration leaveDelay();

  /** The daemon that the properties name, or else the one that the client library finds. */
  record Real(String ring, RingDaemonProperties properties) implements Daemon {
    @Override
    public Registration.Builder registration() throws IOException {
      Registration.Builder builder = Registration.builder(ring);
      PropertyMapper.get().from(properties.url()).whenHasText().to(builder::daemon);
      PropertyMapper.get().from(properties.token()).whenHasText().to(builder::token);
      return properties.caFile() == null ? builder : builder.caFile(properties.caFile());
    }

    @Override
    public boolean once(String job, Duration every, Once.Task<Exception> task) throws Exception {
      var builder = Once.of(job, every);
      PropertyMapper.get().from(properties.url()).whenHasText().to(builder::daemon);
      PropertyMapper.get().from(properties.token()).whenHasText().to(builder::token);
      return (properties.caFile() == null ? builder : builder.caFile(properties.caFile()))
          .run(task);
    }

    @Override
    public Duration leaveDelay() {
      return properties.leaveDelay();
    }
  }

  /** Grants every turn, so that a test can call a scheduled method as often as it likes. */
  record Fake(FakeRing ring) implements Daemon {
    @Override
    public Registration.Builder registration() {
      return ring.registration("self", "localhost");
    }

    @Override
    public boolean once(String job, Duration every, Once.Task<Exception> task) throws Exception {
      task.run();
      return true;
    }

    @Override
    public Duration leaveDelay() {
      return Duration.ZERO;
    }
  }
}
