package io.ringdaemon.job;

import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.proto.JobError;
import io.ringdaemon.proto.JobErrorList;
import io.ringdaemon.text.Printable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The standard error of the runs that failed on one host. Immutable.
 *
 * <p><b>Bounds:</b> {@link #MAX_RUNS} runs of {@link #MAX_BYTES} each. The job with the most runs
 * loses its oldest first, so a service that keeps failing doesn't displace a nightly job.
 */
public final class KeptErrors {
  public static final KeptErrors EMPTY = new KeptErrors(List.of());

  static final int MAX_BYTES = 4 << 10;
  static final int MAX_RUNS = 200;

  private final List<JobError> errors; // the oldest first

  private KeptErrors(List<JobError> errors) {
    this.errors = List.copyOf(errors);
  }

  /** Throws {@code MalformedValueException}. */
  public static KeptErrors decode(byte[] bytes) {
    return new KeptErrors(
        ProtobufLimit.parse(bytes, JobErrorList.getDefaultInstance()).getErrorsList());
  }

  public byte[] encode() {
    return JobErrorList.newBuilder().addAllErrors(errors).build().toByteArray();
  }

  public KeptErrors with(String job, String holder, String text) {
    List<JobError> next = new ArrayList<>(errors);
    next.removeIf(it -> isOf(it, job, holder));
    next.add(JobError.newBuilder().setName(job).setHolder(holder).setText(tail(text)).build());
    if (next.size() > MAX_RUNS) {
      var counts =
          next.stream().collect(Collectors.groupingBy(JobError::getName, Collectors.counting()));
      long most = counts.values().stream().max(Long::compare).orElseThrow();
      next.remove(
          next.stream()
              .filter(it -> counts.getOrDefault(it.getName(), 0L) == most)
              .findFirst()
              .orElseThrow());
    }
    return new KeptErrors(next);
  }

  /** Empty if none is kept. */
  public String of(String job, String holder) {
    return errors.stream()
        .filter(it -> isOf(it, job, holder))
        .map(JobError::getText)
        .findFirst()
        .orElse("");
  }

  private static boolean isOf(JobError error, String job, String holder) {
    return error.getName().equals(job) && error.getHolder().equals(holder);
  }

  /** The end of {@code text}, in lines that can't steer a terminal. */
  public static String tail(String text) {
    byte[] bytes =
        text.lines()
            .map(line -> Printable.text(line.replace('\t', ' ')))
            .collect(Collectors.joining("\n"))
            .getBytes(StandardCharsets.UTF_8);
    int from = Math.max(0, bytes.length - MAX_BYTES);
    while (from < bytes.length && (bytes[from] & 0xc0) == 0x80) { // inside a character
      from++;
    }
    return new String(bytes, from, bytes.length - from, StandardCharsets.UTF_8);
  }
}
