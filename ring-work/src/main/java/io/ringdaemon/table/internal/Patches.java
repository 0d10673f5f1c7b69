package io.ringdaemon.table.internal;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.proto.EntryPatch;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * Describes bytes as copies from their last version, with literal bytes in between, as rsync does.
 * It finds a copy by the hashes of the old blocks, or near the place where the last one would go
 * on.
 *
 * <p><b>Guarantees:</b> a patch has the hash of its result, so other old bytes never yield a wrong
 * one. Both directions take linear time.
 */
final class Patches {
  private static final int BLOCK = 2 * Long.BYTES;

  /** A number that gets longer or shorter moves what follows it by less than this. */
  private static final int NEAR = 16;

  /** Above the largest entry of any table. */
  private static final int MAX_RESULT = 1 << 20;

  private Patches() {}

  static EntryPatch.Builder between(byte[] old, byte[] next) {
    int[] blocks = blocksByHash(old);
    ByteBuffer words = ByteBuffer.wrap(next);
    EntryPatch.Builder patch = EntryPatch.newBuilder().setHash(Hashes.fnv64(next));
    ByteString.Output literals = ByteString.newOutput();
    int described = 0; // the bytes of next before this
    int shift = 0; // of the last copy: its position in old, less that in next
    int at = 0;
    while (at + BLOCK <= next.length) {
      int from = blocks[slot(words, at, blocks)];
      int length = equalBytes(old, from, next, at);
      int reach = at - described < NEAR ? NEAR : 0;
      for (int other = Math.max(0, at + shift - reach); other <= at + shift + reach; other++) {
        int equal = equalBytes(old, other, next, at);
        if (equal > length) {
          from = other;
          length = equal;
        }
      }
      if (length < BLOCK) {
        at++;
        continue;
      }
      for (; at > described && from > 0 && old[from - 1] == next[at - 1]; length++) {
        at--;
        from--;
      }
      literals.write(next, described, at - described);
      patch.addSteps(at - described).addSteps(from).addSteps(length);
      shift = from - at;
      at += length;
      described = at;
    }
    literals.write(next, described, next.length - described);
    patch.addSteps(next.length - described).addSteps(0).addSteps(0);
    return patch.setLiterals(literals.toByteString());
  }

  /** Of equal blocks it has the first, because the longest repetition follows that one. */
  private static int[] blocksByHash(byte[] old) {
    int count = old.length / BLOCK;
    int[] blocks = new int[4 * Integer.highestOneBit(count + 1)];
    ByteBuffer words = ByteBuffer.wrap(old);
    for (int at = (count - 1) * BLOCK; at >= 0; at -= BLOCK) {
      blocks[slot(words, at, blocks)] = at;
    }
    return blocks;
  }

  private static int slot(ByteBuffer words, int at, int[] blocks) {
    long hash = Hashes.mixed(Hashes.mixed(words.getLong(at)) ^ words.getLong(at + Long.BYTES));
    return (int) hash & (blocks.length - 1);
  }

  private static int equalBytes(byte[] old, int from, byte[] next, int at) {
    if (from >= old.length) {
      return 0;
    }
    int first = Arrays.mismatch(old, from, old.length, next, at, next.length);
    return first < 0 ? next.length - at : first;
  }

  /** Empty if the patch was made for other bytes. */
  static Optional<byte[]> apply(byte[] old, EntryPatch patch) {
    ByteString.Output result = ByteString.newOutput(old.length);
    byte[] literals = patch.getLiterals().toByteArray();
    int taken = 0;
    for (int i = 0; i + 2 < patch.getStepsCount(); i += 3) {
      int literal = patch.getSteps(i);
      int from = patch.getSteps(i + 1);
      int length = patch.getSteps(i + 2);
      if ((literal | from | length) < 0
          || literal > literals.length - taken
          || length > MAX_RESULT - result.size()) {
        throw new MalformedValueException("a patch with an invalid step");
      }
      if (length > old.length - from) {
        return Optional.empty();
      }
      result.write(literals, taken, literal);
      result.write(old, from, length);
      taken += literal;
    }
    return Optional.of(result.toByteString().toByteArray())
        .filter(bytes -> Hashes.fnv64(bytes) == patch.getHash());
  }
}
