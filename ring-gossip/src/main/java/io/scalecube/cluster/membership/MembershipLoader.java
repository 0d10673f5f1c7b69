package io.scalecube.cluster.membership;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodHandles;
import java.nio.charset.StandardCharsets;
import java.util.ServiceLoader;

/**
 * Loads scalecube's {@code MembershipProtocolImpl} with one change: it doesn't look up the name of
 * this host, which may not resolve. It needs an own address only to remove this node from its
 * seeds, and uses the loopback address instead.
 */
public final class MembershipLoader {
  private static final String CLASS = "MembershipProtocolImpl.class";
  // Names in a class file: type 1, length, text.
  private static final String LOOKUP = "\u0001\u0000\u000cgetLocalHost";
  private static final String REPLACEMENT = "\u0001\u0000\u0012getLoopbackAddress";

  /** A further change of the class file. Only the tests register one, to seed its randomness. */
  interface Patch {
    String apply(String code);
  }

  static {
    try (InputStream in = MembershipLoader.class.getResourceAsStream(CLASS)) {
      if (in == null) {
        throw new IllegalStateException("missing " + CLASS);
      }
      String code = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
      if (!code.contains(LOOKUP)) {
        throw new IllegalStateException("another version of scalecube: adapt MembershipLoader");
      }
      for (Patch patch : ServiceLoader.load(Patch.class, Patch.class.getClassLoader())) {
        code = patch.apply(code);
      }
      MethodHandles.lookup()
          .defineClass(code.replace(LOOKUP, REPLACEMENT).getBytes(StandardCharsets.ISO_8859_1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  private MembershipLoader() {}

  /** Must be called before the class is used for the first time. */
  public static void load() {
    // done when this class was initialized
  }
}
