package io.ringdaemon.fuzz;

import com.sun.management.ThreadMXBean;
import io.ringdaemon.kv.MalformedValueException;
import java.io.ByteArrayOutputStream;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Feeds a decoder with altered samples. It may fail with {@link MalformedValueException} only, and
 * may allocate no more than a multiple of its input.
 */
public final class Fuzz {
  private static final int MAX = 64 << 10;
  private static final int MAX_SHOWN = 2_000;
  private static final int INPUTS = 20_000;
  private static final ThreadMXBean MEMORY = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private final List<byte[]> samples;
  private final long timesInput;
  private final long spare;

  /**
   * What a decoder may allocate: {@code timesInput} bytes for each byte of input, and {@code
   * spare}.
   *
   * @param samples valid input
   */
  public Fuzz(List<byte[]> samples, long timesInput, long spare) {
    this.samples = samples;
    this.timesInput = timesInput;
    this.spare = spare;
  }

  /** {@code check} sees what was decoded, and may allocate freely. */
  public <T> void run(Function<byte[], T> decode, Consumer<T> check) {
    samples.forEach(sample -> check.accept(decode.apply(sample))); // also loads all classes
    long inputs = 0;
    long valid = 0;
    for (long seed : FuzzSeeds.of(INPUTS)) {
      inputs++;
      byte[] input = input(new SplittableRandom(seed));
      try {
        long before = MEMORY.getCurrentThreadAllocatedBytes();
        try {
          T decoded = decode.apply(input);
          requireLittle(input, before);
          check.accept(decoded);
          valid++;
        } catch (MalformedValueException expected) {
          requireLittle(input, before);
        }
      } catch (RuntimeException | Error failure) {
        throw new AssertionError(
            "repeat with -Dfuzz.seed=" + seed + "; input " + shown(input), failure);
      }
    }
    System.out.println("fuzz: " + inputs + " inputs, " + valid + " valid");
  }

  private void requireLittle(byte[] input, long before) {
    long allocated = MEMORY.getCurrentThreadAllocatedBytes() - before;
    if (allocated > spare + timesInput * input.length) {
      throw new AssertionError(allocated + " bytes allocated for " + input.length);
    }
  }

  private byte[] input(SplittableRandom chance) {
    byte[] input = samples.get(chance.nextInt(samples.size()));
    for (int n = chance.nextInt(5); n >= 0; n--) {
      input = altered(input, chance);
    }
    return input;
  }

  private byte[] altered(byte[] input, SplittableRandom chance) {
    if (input.length == 0) {
      return new byte[] {(byte) chance.nextInt()};
    }
    int from = chance.nextInt(input.length);
    int to = Math.min(input.length, from + 1 + chance.nextInt(40));
    byte[] part = Arrays.copyOfRange(input, from, to);
    return switch (chance.nextInt(50)) {
      case 0 -> joined(input, from, part, chance.nextInt(MAX / part.length), to);
      case 1, 2, 3 -> Arrays.copyOf(input, from);
      case 4, 5, 6 -> joined(input, from, new byte[0], 0, to);
      case 7, 8, 9 -> joined(input, from, part, 2, to);
      case 10, 11, 12 -> { // a part of another sample
        byte[] other = samples.get(chance.nextInt(samples.size()));
        int start = chance.nextInt(other.length + 1);
        yield joined(input, from, Arrays.copyOfRange(other, start, other.length), 1, to);
      }
      default -> {
        byte[] changed = input.clone();
        int[] extremes = {0, 1, 0x7F, 0x80, 0xFF, chance.nextInt(256), changed[from] ^ 1};
        changed[from] = (byte) extremes[chance.nextInt(extremes.length)];
        yield changed;
      }
    };
  }

  /** The input up to {@code from}, a part so many times, the input from {@code to} on. */
  private static byte[] joined(byte[] input, int from, byte[] part, int times, int to) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(input, 0, from);
    for (int i = 0; i < times; i++) {
      out.writeBytes(part);
    }
    out.write(input, to, input.length - to);
    byte[] joined = out.toByteArray();
    return joined.length > 2 * MAX ? Arrays.copyOf(joined, 2 * MAX) : joined;
  }

  private static String shown(byte[] input) {
    String hex = HexFormat.of().formatHex(input, 0, Math.min(input.length, MAX_SHOWN));
    return input.length + " bytes: " + hex + (input.length > MAX_SHOWN ? "…" : "");
  }
}
