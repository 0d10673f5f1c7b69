package io.ringdaemon.store.etcd;

import io.ringdaemon.daemon.process.Updates;
import java.io.File;
import java.lang.reflect.InvocationTargetException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;

/**
 * Loads etcd's libraries, and the package {@code client}, which uses them. The launcher keeps these
 * jars off the class path, where each search for a plug-in would open them, and names them in
 * {@link #JARS}. Without that property they are on the class path.
 *
 * <p>Java treats classes of different loaders as different packages. So no package is split between
 * them, and the compiler finds each call that would fail.
 */
final class EtcdLoader extends URLClassLoader {
  private static final String JARS = "ring-daemon.etcd.jars";
  private static final String PACKAGE = EtcdLoader.class.getPackageName() + ".client.";

  private static final ClassLoader LOADER =
      System.getProperty(JARS, "").isEmpty()
          ? EtcdLoader.class.getClassLoader()
          : new EtcdLoader(System.getProperty(JARS));

  private EtcdLoader(String jars) {
    super(new URL[0], EtcdLoader.class.getClassLoader());
    addURL(EtcdLoader.class.getProtectionDomain().getCodeSource().getLocation());
    for (String jar : jars.split(File.pathSeparator, -1)) {
      try {
        addURL(new File(jar).toURI().toURL());
      } catch (MalformedURLException impossible) {
        throw new IllegalStateException("every file has a URL", impossible);
      }
    }
    Updates.openJars(this);
  }

  static EtcdStore backend(EtcdConfig config, ClusterTrust trust) {
    try {
      return LOADER
          .loadClass(PACKAGE + "EtcdBackend")
          .asSubclass(EtcdStore.class)
          .getConstructor(EtcdConfig.class, ClusterTrust.class)
          .newInstance(config, trust);
    } catch (ReflectiveOperationException failed) {
      if (failed instanceof InvocationTargetException
          && failed.getCause() instanceof RuntimeException refused) {
        throw refused;
      }
      throw new IllegalStateException("can't load the client for etcd", failed);
    }
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!name.startsWith(PACKAGE)) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded == null ? findClass(name) : loaded;
    }
  }
}
