package io.ringdaemon.job.internal;

import io.ringdaemon.proto.Job;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import java.util.regex.Pattern;

/**
 * Hides passwords in the reason of a run, which everybody may read. A program may send an error's
 * text as the reason, and early releases have stored it as it was. So a reason is masked both when
 * it arrives and when it is shown.
 */
public final class RunReasons {
  public static final int MAX_LENGTH = 120;

  /** Bounds the time that the patterns take. */
  private static final int MAX_READ = 1_000;

  /** As in {@code user:password@tcp(host)}, or after a user's name that has an @ itself. */
  private static final Pattern BEFORE_HOST = Pattern.compile("(\\w:|:thin:\\w+/)[^\\s:/@]+@");

  /** As in {@code PGPASSWORD=a}, {@code --api-key=a} and {@code "password": "a b"}. */
  private static final Pattern NAMED =
      Pattern.compile(
          "(?i)((?:password|passwd|passphrase|pwd|token|secret|signature|credentials?|(?:api|access|account|secret|private)[_-]?key|\\b(?:pass|sig|auth))"
              + "(?:=|['\"]: ?)|--password['\", ]+|\\bBearer )"
              + "(?:(')[^']*|(\")[^\"]*|(\\{)[^}]*|[^\\s&;]+)");

  /** A URL that ends within its password. Digits before a slash are a port. */
  private static final Pattern CUT_OFF = Pattern.compile("(://[^\\s:/]*:)(?!\\d+/|\\*{3}@)\\S+$");

  private RunReasons() {}

  /** What is stored of a caller's text. It is only empty if the text is. */
  public static String of(String text) {
    return Printable.text(masked(Printable.text(text, MAX_READ, '?')), MAX_LENGTH, '?');
  }

  /** A reason with its passwords replaced by three stars. */
  public static String masked(String reason) {
    String text = Passwords.masked(NAMED.matcher(reason).replaceAll("$1$2$3$4***"));
    text = BEFORE_HOST.matcher(text).replaceAll("$1***@");
    return reason.length() < MAX_LENGTH ? text : CUT_OFF.matcher(text).replaceFirst("$1***");
  }

  /** The job with all its reasons masked. Only to be shown. */
  public static Job masked(Job job) {
    Job.Builder shown = job.toBuilder();
    shown.getRunsBuilderList().forEach(run -> run.setReason(masked(run.getReason())));
    shown.getUndeliveredBuilderList().forEach(event -> event.setReason(masked(event.getReason())));
    return shown.build();
  }
}
