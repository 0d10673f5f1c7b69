package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Released;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.replication.BatchFailedException;
import io.ringdaemon.replication.QuorumFailedException;
import io.ringdaemon.ring.EmptyRingException;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.PackedOwners;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.ring.TooFewHealthyInstancesException;
import io.ringdaemon.token.KeyHash;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Programs written for a released client library also work with this one: all types and methods
 * that they could use still exist.
 */
final class ReleasedApiTest {
  /** Those that no signature mentions. All others are found from {@link RingClient}. */
  private static final List<Class<?>> MORE_TYPES =
      List.of(
          Registration.class,
          FakeRing.class,
          Worker.class,
          FakePool.class,
          KeyHash.class,
          PackedOwners.class,
          EmptyRingException.class,
          TooFewHealthyInstancesException.class,
          QuorumFailedException.class,
          BatchFailedException.class);

  /** Programs read these but don't create them, so their constructors and factories may change. */
  private static final Set<Class<?>> ONLY_READ =
      Set.of(Ring.class, RingOptions.class, Instance.class, Health.class);

  private static final Pattern TYPE_NAME =
      Pattern.compile("io\\.ringdaemon(\\.[a-z]+)+\\.[A-Z]\\w*(\\$[A-Z]\\w*)*");

  private final Set<Class<?>> types = new HashSet<>();
  private final SortedSet<String> current = new TreeSet<>();

  @Test
  void nothingThatWasReleasedIsMissing() throws Exception {
    collect(RingClient.class);
    for (Class<?> type : MORE_TYPES) {
      collect(type);
    }
    assertThat(current).noneMatch(line -> line.contains("io.ringdaemon.client.internal"));
    Released.assertKept("client-api.txt", current);
  }

  private void collect(Class<?> type) throws ClassNotFoundException {
    boolean internal = type == InstanceDesc.class || !Modifier.isPublic(type.getModifiers());
    if (internal || !types.add(type)) {
      return;
    }
    add(type.toGenericString().replace(" sealed ", " ")); // only newer JDKs print that
    if (type == Registration.class) { // it was released as final, and no program relies on that
      add("public final class " + type.getName());
    }
    if (type.getGenericSuperclass() != null) {
      addParent(type, type.getGenericSuperclass());
    }
    for (Type parent : type.getGenericInterfaces()) {
      addParent(type, parent);
    }
    boolean onlyRead = ONLY_READ.contains(type);
    for (var constructor : type.getDeclaredConstructors()) {
      if (isPublic(constructor) && !onlyRead) {
        add(constructor.toGenericString());
      }
    }
    for (Method method : type.getDeclaredMethods()) {
      if (isPublic(method) && !(onlyRead && Modifier.isStatic(method.getModifiers()))) {
        add(method.toGenericString().replace(" synchronized ", " "));
      }
    }
    for (var field : type.getDeclaredFields()) {
      if (isPublic(field)) {
        add(field.toGenericString());
      }
    }
    if (type.isInterface()
        && Arrays.stream(type.getMethods()).filter(ReleasedApiTest::isAbstract).count() == 1) {
      add(type.getTypeName() + " can be a lambda"); // not with a second abstract method
    }
  }

  private static boolean isPublic(Member member) {
    return Modifier.isPublic(member.getModifiers()) && !member.isSynthetic();
  }

  private static boolean isAbstract(Method method) {
    return Modifier.isAbstract(method.getModifiers());
  }

  private void addParent(Class<?> type, Type parent) throws ClassNotFoundException {
    add(type.getTypeName() + " is a " + parent.getTypeName());
  }

  private void add(String line) throws ClassNotFoundException {
    current.add(line);
    Matcher names = TYPE_NAME.matcher(line);
    while (names.find()) {
      collect(Class.forName(names.group()));
    }
  }
}
