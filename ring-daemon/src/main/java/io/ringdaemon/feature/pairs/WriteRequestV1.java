package io.ringdaemon.feature.pairs;

import io.prometheus.metrics.model.snapshots.Labels;
import java.util.HashMap;
import java.util.Map;

/** {@code prometheus.WriteRequest}: each series has its labels as text. */
final class WriteRequestV1 extends WriteRequest {
  private static final int SERIES = 1;

  // Fields of a series.
  private static final int LABEL = 1;
  private static final int SAMPLE = 2;
  private static final int EXEMPLAR = 3;
  private static final int HISTOGRAM = 4;

  // Fields of labels and samples.
  private static final int NAME = 1;
  private static final int VALUE = 2;
  private static final int SAMPLE_TIME = 2;
  private static final int HISTOGRAM_TIME = 15;

  private final FieldReader inner;

  WriteRequestV1(byte[] bytes, Labels labels) {
    super(bytes, labels, SERIES);
    this.inner = new FieldReader(bytes);
  }

  @Override
  void parseOther(FieldReader field) {
    // metadata, for example; it has no labels
  }

  @Override
  int parseSeries(FieldReader fields, int row, Content content) {
    int clusterFrom = 0;
    int clusterTo = 0;
    int replicaFrom = 0;
    int replicaTo = 0;
    while (fields.next()) {
      if (!fields.hasBytes()) {
        continue;
      }
      switch (fields.field()) {
        case LABEL -> {
          int nameFrom = 0;
          int nameTo = 0;
          int valueFrom = 0;
          int valueTo = 0;
          inner.read(fields.from(), fields.at());
          while (inner.next()) {
            if (inner.field() == NAME && inner.hasBytes()) {
              nameFrom = inner.from();
              nameTo = inner.at();
            } else if (inner.field() == VALUE && inner.hasBytes()) {
              valueFrom = inner.from();
              valueTo = inner.at();
            }
          }
          if (isClusterLabel(nameFrom, nameTo)) {
            clusterFrom = valueFrom;
            clusterTo = valueTo;
          } else if (isReplicaLabel(nameFrom, nameTo)) {
            replicaFrom = valueFrom;
            replicaTo = valueTo;
            cut(row, fields.start(), fields.at());
          } else {
            onOtherLabel(nameFrom, nameTo, valueFrom, valueTo);
          }
        }
        case SAMPLE -> {
          content.samples++;
          content.time(time(fields, SAMPLE_TIME));
        }
        case HISTOGRAM -> {
          content.histograms++;
          content.time(time(fields, HISTOGRAM_TIME));
        }
        case EXEMPLAR -> content.exemplars++;
        default -> {}
      }
    }
    return source(clusterFrom, clusterTo, replicaFrom, replicaTo);
  }

  @Override
  Identity identity(int row) {
    Map<String, String> labels = new HashMap<>();
    Content content = new Content();
    for (FieldReader fields = fields(row); fields.next(); ) {
      if (fields.hasBytes() && fields.field() == LABEL) {
        labels.put(part(fields, NAME), part(fields, VALUE));
      } else if (fields.hasBytes() && (fields.field() == SAMPLE || fields.field() == HISTOGRAM)) {
        content.time(time(fields, fields.field() == SAMPLE ? SAMPLE_TIME : HISTOGRAM_TIME));
      }
    }
    return new Identity(labels, content.earliest(Long.MAX_VALUE));
  }

  /** The name or the value of a label. */
  private String part(FieldReader label, int field) {
    String found = "";
    inner.read(label.from(), label.at());
    while (inner.next()) {
      found = inner.field() == field && inner.hasBytes() ? text(inner.from(), inner.at()) : found;
    }
    return found;
  }

  @Override
  byte[] withLabel(int row, String name, String value, FieldWriter head) {
    byte[] added = new FieldWriter(0).field(NAME, name).field(VALUE, value).toArray();
    FieldWriter out = new FieldWriter(0);
    boolean hasIt = false;
    for (FieldReader fields = fields(row); fields.next(); ) {
      boolean isLabel = fields.hasBytes() && fields.field() == LABEL;
      int order = isLabel ? part(fields, NAME).compareTo(name) : 1;
      if (!hasIt && order > 0) {
        out.field(LABEL, added);
      }
      hasIt |= order >= 0;
      if (fields.start() != series.get(row, CUT_FROM)) {
        out.bytes(bytes, fields.start(), fields.at());
      }
    }
    return (hasIt ? out : out.field(LABEL, added)).toArray();
  }

  private long time(FieldReader fields, int field) {
    return time(inner, fields, field);
  }

  /** The timestamp in a sample or histogram. */
  static long time(FieldReader inner, FieldReader fields, int field) {
    long time = 0;
    inner.read(fields.from(), fields.at());
    while (inner.next()) {
      time = inner.field() == field ? inner.number() : time;
    }
    return time;
  }
}
