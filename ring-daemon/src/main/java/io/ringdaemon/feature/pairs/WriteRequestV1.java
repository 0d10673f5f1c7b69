package io.ringdaemon.feature.pairs;

import io.prometheus.metrics.model.snapshots.Labels;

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
