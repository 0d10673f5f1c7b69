package io.ringdaemon.feature.pairs;

import io.ringdaemon.text.Printable;
import io.ringdaemon.web.http.Response;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * What the receiver's answer means, by the specifications of remote write 1.0 and 2.0.
 *
 * @param received the status that the receiver has sent
 * @param response for the sender
 * @param stored how many samples and histograms the receiver has confirmed
 */
record ReceiverAnswer(Outcome outcome, int received, Response response, long stored) {
  static final String SAMPLES = "x-prometheus-remote-write-samples-written";
  static final String HISTOGRAMS = "x-prometheus-remote-write-histograms-written";
  static final String EXEMPLARS = "x-prometheus-remote-write-exemplars-written";

  /** What has become of the samples. */
  enum Outcome {
    STORED,
    /** The rest is refused for good. */
    PARTLY_STORED,
    /** Nothing is stored, and repeating the request won't change that. */
    REFUSED,
    /**
     * Some samples are refused for good, or all of them: version 1.0 can't tell. Prometheus stores
     * nothing of such a request, and Mimir stores the valid series.
     */
    REFUSED_OR_PARTLY_STORED,
    /** The sender should repeat the request. */
    TO_BE_REPEATED
  }

  /** {@code sent}: how many samples and histograms the request had. */
  static ReceiverAnswer of(WriteFormat format, long sent, Response response) {
    int status = response.status();
    Map<String, String> headers = response.headers();
    long written =
        Math.min(sent, count(headers, SAMPLES).orElse(0) + count(headers, HISTOGRAMS).orElse(0));
    if (status / 100 == 3) {
      return new ReceiverAnswer(Outcome.TO_BE_REPEATED, status, redirected(headers), 0);
    }
    if (status / 100 == 2
        && (format == WriteFormat.V1 || (written == sent && hasCounts(headers)))) {
      return new ReceiverAnswer(Outcome.STORED, status, response, sent);
    }
    if (status / 100 == 5 || status == 408 || status == 429) {
      return new ReceiverAnswer(Outcome.TO_BE_REPEATED, status, response, 0);
    }
    if (written > 0) {
      return new ReceiverAnswer(Outcome.PARTLY_STORED, status, response, written);
    }
    if (status / 100 == 2) {
      return new ReceiverAnswer(Outcome.REFUSED, status, unconfirmed(response), 0);
    }
    boolean isAboutSamples = status == 400 || status == 409;
    return new ReceiverAnswer(
        format == WriteFormat.V1 && isAboutSamples
            ? Outcome.REFUSED_OR_PARTLY_STORED
            : Outcome.REFUSED,
        status,
        response,
        0);
  }

  /** Empty if the header is missing or is no number. */
  static OptionalLong count(Map<String, String> headers, String name) {
    String count = headers.getOrDefault(name, "");
    return count.matches("[0-9]{1,18}")
        ? OptionalLong.of(Long.parseLong(count))
        : OptionalLong.empty();
  }

  private static boolean hasCounts(Map<String, String> headers) {
    return Stream.of(SAMPLES, HISTOGRAMS, EXEMPLARS).anyMatch(headers::containsKey);
  }

  /** Prometheus would follow, and send the samples of both replicas past this proxy. */
  private static Response redirected(Map<String, String> headers) {
    return Response.text(
        502,
        "The receiver redirects to %s: set ha.forward_to to the address behind it.\n"
            .formatted(
                Printable.text(
                    headers.getOrDefault("location", "nowhere").replaceFirst("\\?.*", ""))));
  }

  /** A receiver that knows only 1.0 reads a request of 2.0 as an empty one, and confirms that. */
  private static Response unconfirmed(Response success) {
    return hasCounts(success.headers())
        ? Response.text(400, "The receiver says that it has stored none of the samples.\n")
        : Response.text(
            415,
            "The receiver has confirmed no samples, so it doesn't know remote write 2.0. Remove protobuf_message from remote_write of the sender.\n");
  }

  /** Whether samples are known to have arrived. */
  boolean isDelivered() {
    return outcome == Outcome.STORED || outcome == Outcome.PARTLY_STORED;
  }
}
