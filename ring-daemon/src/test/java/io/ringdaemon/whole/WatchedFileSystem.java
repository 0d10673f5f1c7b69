package io.ringdaemon.whole;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.StandardCopyOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Shows each change of a Jimfs to a watcher. It also adds what Jimfs lacks: a folder can be synced,
 * and an atomic move replaces a file. Calls that the daemon doesn't make fail.
 */
final class WatchedFileSystem extends FileSystem {
  /** Gets the paths of the Jimfs. */
  interface Watcher {
    /** Before a write, sync, rename or deletion. */
    void beforeStep(Path path, boolean needsRoom) throws IOException;

    void sync(Path path) throws IOException;
  }

  private final FileSystem memory;
  private final Watcher watcher;
  private final Provider provider = new Provider();

  WatchedFileSystem(FileSystem memory, Watcher watcher) {
    this.memory = memory;
    this.watcher = watcher;
  }

  private static RuntimeException unused() {
    return new UnsupportedOperationException("the simulated disk lacks this call");
  }

  private static Path raw(Path path) {
    return Proxy.isProxyClass(path.getClass())
        ? ((Wrapper) Proxy.getInvocationHandler(path)).path
        : path;
  }

  private Path wrap(Path path) {
    return (Path)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Path.class}, new Wrapper(this, path));
  }

  /** A path that names {@code owner} as its file system. */
  private record Wrapper(WatchedFileSystem owner, Path path) implements InvocationHandler {
    @Override
    public Object invoke(Object self, Method method, Object[] arguments) throws Throwable {
      if (method.getName().equals("getFileSystem")) {
        return owner;
      }
      if (arguments != null && arguments[0] instanceof Path other) {
        arguments[0] = raw(other);
      }
      try {
        Object result = method.invoke(path, arguments);
        return result instanceof Path other ? owner.wrap(other) : result;
      } catch (InvocationTargetException failed) {
        throw failed.getCause();
      }
    }
  }

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  @Override
  public Path getPath(String first, String... more) {
    return wrap(memory.getPath(first, more));
  }

  @Override
  public void close() {}

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public String getSeparator() {
    return "/";
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return memory.supportedFileAttributeViews();
  }

  @Override
  public PathMatcher getPathMatcher(String pattern) {
    return path -> memory.getPathMatcher(pattern).matches(raw(path));
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    throw unused();
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    throw unused();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    throw unused();
  }

  @Override
  public WatchService newWatchService() {
    throw unused();
  }

  private final class Provider extends FileSystemProvider {
    @Override
    public FileChannel newFileChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... modes)
        throws IOException {
      Path file = raw(path);
      return new Channel(
          file,
          Files.isDirectory(file) ? null : memory.provider().newFileChannel(file, options, modes));
    }

    @Override
    public SeekableByteChannel newByteChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... modes)
        throws IOException {
      return newFileChannel(path, options, modes);
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(
        Path folder, DirectoryStream.Filter<? super Path> filter) throws IOException {
      List<Path> found = new ArrayList<>();
      try (var all = Files.newDirectoryStream(raw(folder), it -> filter.accept(wrap(it)))) {
        all.forEach(it -> found.add(wrap(it)));
      }
      return new DirectoryStream<>() {
        @Override
        public Iterator<Path> iterator() {
          return found.iterator();
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public void move(Path from, Path to, CopyOption... options) throws IOException {
      watcher.beforeStep(raw(to), false);
      Files.move(raw(from), raw(to), StandardCopyOption.REPLACE_EXISTING);
    }

    @Override
    public void createDirectory(Path folder, FileAttribute<?>... modes) throws IOException {
      Files.createDirectory(raw(folder), modes);
    }

    @Override
    public void delete(Path path) throws IOException {
      if (Files.exists(raw(path))) {
        watcher.beforeStep(raw(path), false);
      }
      Files.delete(raw(path));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
      memory.provider().checkAccess(raw(path), modes);
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(
        Path path, Class<V> type, LinkOption... options) {
      return Files.getFileAttributeView(raw(path), type, options);
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(
        Path path, Class<A> type, LinkOption... options) throws IOException {
      return Files.readAttributes(raw(path), type, options);
    }

    @Override
    public String getScheme() {
      return "simulated";
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String names, LinkOption... options) {
      throw unused();
    }

    @Override
    public void setAttribute(Path path, String name, Object value, LinkOption... options) {
      throw unused();
    }

    @Override
    public void copy(Path from, Path to, CopyOption... options) {
      throw unused();
    }

    @Override
    public boolean isSameFile(Path one, Path other) {
      throw unused();
    }

    @Override
    public boolean isHidden(Path path) {
      throw unused();
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
      return Files.getFileStore(raw(path));
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
      throw unused();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
      throw unused();
    }

    @Override
    public Path getPath(URI uri) {
      throw unused();
    }
  }

  private final class Channel extends FileChannel {
    private final Path path;
    private final FileChannel file; // null for a folder

    Channel(Path path, FileChannel file) {
      this.path = path;
      this.file = file;
    }

    @Override
    public void force(boolean withMetadata) throws IOException {
      watcher.beforeStep(path, false);
      watcher.sync(path);
    }

    @Override
    public int write(ByteBuffer from) throws IOException {
      watcher.beforeStep(path, true);
      return file.write(from);
    }

    @Override
    public int write(ByteBuffer from, long at) throws IOException {
      watcher.beforeStep(path, at + from.remaining() > size());
      return file.write(from, at);
    }

    @Override
    public long write(ByteBuffer[] from, int first, int count) {
      throw unused();
    }

    @Override
    public int read(ByteBuffer to) throws IOException {
      return file.read(to);
    }

    @Override
    public int read(ByteBuffer to, long at) {
      throw unused();
    }

    @Override
    public long read(ByteBuffer[] to, int first, int count) {
      throw unused();
    }

    @Override
    public long position() throws IOException {
      return file.position();
    }

    @Override
    public FileChannel position(long at) throws IOException {
      file.position(at);
      return this;
    }

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public FileLock tryLock(long at, long size, boolean shared) throws IOException {
      return file.tryLock(at, size, shared);
    }

    @Override
    protected void implCloseChannel() throws IOException {
      if (file != null) {
        file.close();
      }
    }

    @Override
    public FileChannel truncate(long size) {
      throw unused();
    }

    @Override
    public long transferTo(long at, long count, WritableByteChannel to) {
      throw unused();
    }

    @Override
    public long transferFrom(ReadableByteChannel from, long at, long count) {
      throw unused();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long at, long size) {
      throw unused();
    }

    @Override
    public FileLock lock(long at, long size, boolean shared) {
      throw unused();
    }
  }
}
