package io.ringdaemon.table.internal.log;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * The files of a table on a disk that can fail or lose power. Each change is a write and then a
 * sync. Until the sync, a power loss may keep it or not, and of a record any of its sectors.
 */
public final class MemoryFiles implements TableFiles {
  private static final int SECTOR = 16;

  private final RandomGenerator chance;

  // The last of each is what a read returns, and a power loss may leave any. Null: no file.
  private final List<byte[]> snapshots = new ArrayList<>(Collections.nCopies(1, null));
  private final List<byte[]> logs = new ArrayList<>(Collections.nCopies(1, null));

  /** Asked before each write and each sync. */
  public BooleanSupplier fails = () -> false;

  /** How many bytes the files may take, including one that is about to replace another. */
  public int room = Integer.MAX_VALUE;

  public long written;

  public MemoryFiles(RandomGenerator chance) {
    this.chance = chance;
  }

  public void losePower() {
    keepOnly(snapshots, snapshots.get(chance.nextInt(snapshots.size())));
    keepOnly(logs, logs.get(chance.nextInt(logs.size())));
  }

  private static void keepOnly(List<byte[]> versions, byte[] version) {
    versions.clear();
    versions.add(version);
  }

  private static Optional<byte[]> visible(List<byte[]> versions) {
    return Optional.ofNullable(versions.get(versions.size() - 1));
  }

  void damageLog(byte[] content) {
    keepOnly(logs, content);
  }

  private void step() throws IOException {
    if (fails.getAsBoolean()) {
      throw new IOException("the disk has failed");
    }
  }

  private void replace(List<byte[]> versions, byte[] content) throws IOException {
    step();
    int used =
        readSnapshot().map(it -> it.length).orElse(0) + readLog().map(it -> it.length).orElse(0);
    if (used + content.length > room) {
      throw new IOException("no space left on device");
    }
    written += content.length;
    versions.add(content);
    step();
    keepOnly(versions, content);
  }

  @Override
  public Optional<byte[]> readSnapshot() {
    return visible(snapshots);
  }

  @Override
  public void replaceSnapshot(List<byte[]> content) throws IOException {
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    content.forEach(whole::writeBytes);
    replace(snapshots, whole.toByteArray());
  }

  @Override
  public Optional<byte[]> readLog() {
    return visible(logs);
  }

  @Override
  public void createLog(byte[] start, int size) throws IOException {
    replace(logs, Arrays.copyOf(start, size));
  }

  @Override
  public void writeLog(int position, byte[] bytes) throws IOException {
    step();
    byte[] torn = readLog().orElseThrow(() -> new IOException("no such file")).clone();
    byte[] whole = torn.clone();
    System.arraycopy(bytes, 0, whole, position, bytes.length);
    for (int at = position / SECTOR * SECTOR; at < position + bytes.length; at += SECTOR) {
      if (chance.nextBoolean()) {
        System.arraycopy(whole, at, torn, at, Math.min(SECTOR, whole.length - at));
      }
    }
    written += bytes.length;
    logs.addAll(List.of(torn, whole));
    step();
    keepOnly(logs, whole);
  }

  @Override
  public void deleteLog() throws IOException {
    step();
    logs.add(null);
  }
}
