package io.ringdaemon.daemon.console;

import java.lang.reflect.Proxy;
import java.util.function.Consumer;

/**
 * Tells of signals. A shutdown hook would see the first one only, and logging ends while hooks run.
 * sun.misc.Signal is reached by reflection because the compiler, rightly, complains about it; every
 * JDK has it.
 */
public final class Signals {
  private Signals() {}

  /**
   * Calls {@code onSignal} with the name of each, each time in a thread of its own. False if
   * whoever started this process had one of them ignored: Java leaves it so.
   */
  public static boolean handle(Consumer<String> onSignal, String... names) {
    boolean all = true;
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      Object proxy =
          Proxy.newProxyInstance(
              handler.getClassLoader(),
              new Class<?>[] {handler},
              (self, method, args) -> {
                if (!method.getName().equals("handle")) {
                  return method.invoke(onSignal, args);
                }
                onSignal.accept((String) signal.getMethod("getName").invoke(args[0]));
                return null;
              });
      for (String name : names) {
        Object number = signal.getConstructor(String.class).newInstance(name);
        Object before = signal.getMethod("handle", signal, handler).invoke(null, number, proxy);
        all &= !handler.getField("SIG_IGN").get(null).equals(before);
      }
    } catch (ReflectiveOperationException | IllegalArgumentException unsupported) {
      // Without it a signal ends the process at once, as it ends any other.
      System.getLogger(Signals.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "{0} can''t be handled here, so it ends this process at once.",
              String.join(", ", names));
    }
    return all;
  }
}
