import io.ringdaemon.client.RingClient;
import java.io.IOException;

/** The same as main.go, with the Java client. */
public final class Follower {
  private Follower() {}

  public static void main(String[] args) throws IOException {
    try (RingClient client = RingClient.builder("default").daemon(args[0]).connect()) {
      client.onChange((before, after) -> client.owner("key"));
      System.in.readAllBytes();
    }
  }
}
