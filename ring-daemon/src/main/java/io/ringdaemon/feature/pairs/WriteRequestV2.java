package io.ringdaemon.feature.pairs;

import io.prometheus.metrics.model.snapshots.Labels;
import io.ringdaemon.kv.MalformedValueException;
import java.util.HashMap;
import java.util.Map;

/**
 * {@code io.prometheus.write.v2.Request}: labels are pairs of indexes into a table of symbols. The
 * symbols of a label that is left out stay in the table, where they do no harm.
 */
final class WriteRequestV2 extends WriteRequest {
  private static final int SYMBOL = 4;
  private static final int SERIES = 5;

  // Fields of a series.
  static final int LABELS = 1;
  private static final int SAMPLE = 2;
  private static final int HISTOGRAM = 3;
  private static final int EXEMPLAR = 4;

  private static final int SAMPLE_TIME = 2;
  private static final int HISTOGRAM_TIME = 15;

  private final FieldReader inner;
  private final IntTable symbols;
  private final Map<String, Integer> addedSymbols = new HashMap<>();

  WriteRequestV2(byte[] bytes, Labels labels) {
    super(bytes, labels, SERIES);
    this.inner = new FieldReader(bytes);
    this.symbols = table(2);
  }

  @Override
  void parseOther(FieldReader field) {
    if (field.field() == SYMBOL && field.hasBytes()) {
      int row = symbols.add();
      symbols.set(row, 0, field.from());
      symbols.set(row, 1, field.at());
    }
  }

  @Override
  int parseSeries(FieldReader fields, int row, Content content) {
    int cluster = -1;
    int replica = -1;
    while (fields.next()) {
      boolean isLabels = fields.field() == LABELS;
      if (isLabels && (!fields.hasBytes() || series.get(row, LIST_START) != 0)) {
        throw new MalformedValueException("the labels of a series aren't one packed list");
      }
      if (!fields.hasBytes()) {
        continue;
      }
      switch (fields.field()) {
        case LABELS -> {
          series.set(row, LIST_START, fields.start());
          series.set(row, LIST_FROM, fields.from());
          series.set(row, LIST_TO, fields.at());
          inner.read(fields.from(), fields.at());
          while (!inner.atEnd()) {
            int from = inner.at();
            int name = symbol(inner.varint());
            int value = symbol(inner.varint());
            if (isClusterLabel(symbols.get(name, 0), symbols.get(name, 1))) {
              cluster = value;
            } else if (isReplicaLabel(symbols.get(name, 0), symbols.get(name, 1))) {
              replica = value;
              cut(row, from, inner.at());
            } else {
              onOtherLabel(from(name), to(name), from(value), to(value));
            }
          }
        }
        case SAMPLE -> {
          content.samples++;
          content.time(WriteRequestV1.time(inner, fields, SAMPLE_TIME));
        }
        case HISTOGRAM -> {
          content.histograms++;
          content.time(WriteRequestV1.time(inner, fields, HISTOGRAM_TIME));
        }
        case EXEMPLAR -> content.exemplars++;
        default -> {}
      }
    }
    return source(from(cluster), to(cluster), from(replica), to(replica));
  }

  @Override
  Identity identity(int row) {
    Map<String, String> labels = new HashMap<>();
    inner.read(series.get(row, LIST_FROM), series.get(row, LIST_TO));
    while (!inner.atEnd()) {
      labels.put(text(symbol(inner.varint())), text(symbol(inner.varint())));
    }
    Content content = new Content();
    for (FieldReader fields = fields(row); fields.next(); ) {
      if (fields.hasBytes() && (fields.field() == SAMPLE || fields.field() == HISTOGRAM)) {
        int field = fields.field() == SAMPLE ? SAMPLE_TIME : HISTOGRAM_TIME;
        content.time(WriteRequestV1.time(inner, fields, field));
      }
    }
    return new Identity(labels, content.earliest(Long.MAX_VALUE));
  }

  @Override
  byte[] withLabel(int row, String name, String value, FieldWriter head) {
    byte[] added =
        new FieldWriter(0).varint(addSymbol(name, head)).varint(addSymbol(value, head)).toArray();
    FieldWriter list = new FieldWriter(0);
    boolean hasIt = false;
    inner.read(series.get(row, LIST_FROM), series.get(row, LIST_TO));
    while (!inner.atEnd()) {
      int from = inner.at();
      int order = text(symbol(inner.varint())).compareTo(name);
      var _ = inner.varint();
      if (!hasIt && order > 0) {
        list.bytes(added, 0, added.length);
      }
      hasIt |= order >= 0;
      if (from != series.get(row, CUT_FROM)) {
        list.bytes(bytes, from, inner.at());
      }
    }
    return new FieldWriter(0)
        .bytes(bytes, series.get(row, FROM), series.get(row, LIST_START))
        .field(LABELS, (hasIt ? list : list.bytes(added, 0, added.length)).toArray())
        .bytes(bytes, series.get(row, LIST_TO), series.get(row, TO))
        .toArray();
  }

  private int addSymbol(String text, FieldWriter head) {
    if (!addedSymbols.containsKey(text)) {
      head.field(SYMBOL, text);
      addedSymbols.put(text, symbols.rows() + addedSymbols.size());
    }
    return addedSymbols.get(text);
  }

  private String text(int symbol) {
    return text(from(symbol), to(symbol));
  }

  private int symbol(long index) {
    if (index < 0 || index >= symbols.rows()) {
      throw new MalformedValueException("a label refers to a symbol that doesn't exist");
    }
    return (int) index;
  }

  private int from(int symbol) {
    return symbol < 0 ? 0 : symbols.get(symbol, 0);
  }

  private int to(int symbol) {
    return symbol < 0 ? 0 : symbols.get(symbol, 1);
  }
}
