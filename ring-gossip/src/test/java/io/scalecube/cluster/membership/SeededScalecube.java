package io.scalecube.cluster.membership;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.scalecube.cluster.gossip.GossipAccess;
import io.scalecube.cluster.metadata.MetadataAccess;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Makes scalecube's choices of peers and its correlation IDs follow from a seed. Three of its
 * classes in use draw random numbers from the JDK. They are loaded with the fakes below in place of
 * the JDK's classes. {@link MembershipLoader} finds this class as a service, so that happens before
 * scalecube's first use, whichever test comes first.
 */
public final class SeededScalecube implements MembershipLoader.Patch {
  private static final ThreadLocal<Random> CHANCE = ThreadLocal.withInitial(Random::new);

  private static final Map<Class<?>, Class<?>> FAKES =
      Map.of(
          Collections.class, SeededCollections.class,
          ThreadLocalRandom.class, SeededRandom.class,
          UUID.class, SeededUuid.class);

  /** For what scalecube does on this thread from now on. */
  public static void seed(long seed) {
    CHANCE.set(new Random(seed));
  }

  @Override
  public String apply(String membershipProtocol) {
    loadBeside(GossipAccess.class, "GossipProtocolImpl.class");
    loadBeside(MetadataAccess.class, "MetadataStoreImpl.class");
    return withFakes(membershipProtocol);
  }

  private static void loadBeside(Class<?> neighbor, String file) {
    try (InputStream in = neighbor.getResourceAsStream(file)) {
      String code = withFakes(new String(in.readAllBytes(), ISO_8859_1));
      MethodHandles.privateLookupIn(neighbor, MethodHandles.lookup())
          .defineClass(code.getBytes(ISO_8859_1));
    } catch (IOException | IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Replaces each class where its methods are called, and where it is their result. */
  private static String withFakes(String original) {
    String code = original;
    for (var fake : FAKES.entrySet()) {
      for (String use : List.of("%s", "()L%s;")) {
        code = code.replace(constant(use, fake.getKey()), constant(use, fake.getValue()));
      }
    }
    return code;
  }

  /** A text in a class file: type 1, two bytes of length, text. */
  private static String constant(String use, Class<?> type) {
    String text = use.formatted(type.getName().replace('.', '/'));
    return "\u0001\u0000" + (char) text.length() + text;
  }

  /** What scalecube calls of {@link Collections}. */
  public static final class SeededCollections {
    private SeededCollections() {}

    public static void shuffle(List<?> list) {
      Collections.shuffle(list, CHANCE.get());
    }

    public static <T> List<T> singletonList(T only) {
      return Collections.singletonList(only);
    }
  }

  /** What scalecube calls of {@link ThreadLocalRandom}. */
  public record SeededRandom(Random chance) {
    public static SeededRandom current() {
      return new SeededRandom(CHANCE.get());
    }

    public int nextInt(int bound) {
      return chance.nextInt(bound);
    }
  }

  /** What scalecube calls of {@link UUID}. */
  public record SeededUuid(UUID id) {
    public static SeededUuid randomUUID() {
      return new SeededUuid(new UUID(CHANCE.get().nextLong(), CHANCE.get().nextLong()));
    }

    @Override
    public String toString() {
      return id.toString();
    }
  }
}
