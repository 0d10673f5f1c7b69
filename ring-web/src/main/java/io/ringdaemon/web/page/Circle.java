package io.ringdaemon.web.page;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * A drawing of who owns the keys: an arc for each instance, as long as its share. In small rings
 * each instance has a letter and a colour, in large ones each zone has a colour, and instances
 * without problems that lie side by side are drawn as one arc. On request, an outer band shows
 * which instance owns the keys before each token.
 *
 * @param pointer where the key is that was looked up, if single tokens are drawn
 * @param words the same as text
 * @param legend colours of the zones
 * @param other address of the drawing with or without tokens; empty: too many tokens to be seen
 */
public record Circle(
    List<Piece> pieces,
    List<Letter> letters,
    String pointer,
    String words,
    boolean tokens,
    List<Legend> legend,
    String other) {
  /** The largest ring in which each instance has a letter. */
  static final int MAX_LETTERS = 24;

  /** The largest ring in which each instance has an arc of its own. */
  private static final int MAX_ARCS = 120;

  /** How long an arc of instances that are down is at least, so that it is seen. */
  private static final double LEAST_DOWN = 0.005;

  private static final int MAX_ZONES = 8;
  private static final double CENTER = 180;
  private static final int FINEST = 720;

  /** A part of a band. */
  public record Piece(String path, String style, boolean down, String title) {}

  /** A letter and where it stands. */
  public record Letter(String text, String x, String y) {}

  /** What a colour stands for. */
  public record Legend(String style, String name) {}

  private record Span(double from, double to, Instance owner, int instances) {
    double share() {
      return to - from;
    }
  }

  static Circle of(RingStatus status, KeyBox key, RingQuery query) {
    return new Drawing(status.ring(), key).circle(query);
  }

  /** A to Z in the order of ids. */
  static String letter(int ordinal) {
    return String.valueOf((char) ('A' + ordinal));
  }

  /** Class of an instance's or a zone's colour. */
  static String colour(int ordinal) {
    return "c" + ordinal % 8;
  }

  private static final class Drawing {
    private final Ring ring;
    private final KeyBox key;
    private final List<Instance> all;
    private final boolean small;

    Drawing(Ring ring, KeyBox key) {
      this.ring = ring;
      this.key = key;
      this.all = ring.instances();
      this.small = all.size() <= MAX_LETTERS;
    }

    Circle circle(RingQuery query) {
      boolean tokens = small && query.tokens();
      double inside = tokens ? 84 : 96;
      double outside = tokens ? 130 : 172;
      List<Piece> pieces = new ArrayList<>();
      List<Letter> letters = new ArrayList<>();
      List<Span> shares = shares();
      shares.stream()
          .sorted(Comparator.comparing((Span span) -> isDown(span.owner))) // on top
          .forEach(span -> pieces.add(piece(span, inside, outside)));
      for (Span span : shares) {
        if (small && span.share() > 0.03) {
          double middle = (span.from + span.to) / 2;
          double radius = (inside + outside) / 2;
          String sign = isDown(span.owner) ? " ✖" : "";
          letters.add(
              new Letter(
                  letter(ring.ordinal(span.owner.id())) + sign,
                  number(x(middle, radius)),
                  number(y(middle, radius))));
        }
      }
      if (tokens) {
        ranges(ring.arcs()).forEach(span -> pieces.add(piece(span, 138, 172)));
      }
      return new Circle(
          pieces,
          letters,
          tokens && key.asked() ? pointer((double) key.hash() / Tokens.CIRCLE) : "",
          words(),
          tokens,
          small ? List.of() : legend(),
          small ? query.but("circle", tokens ? "" : "tokens") : "");
    }

    private static boolean isDown(Instance instance) {
      return Status.of(instance) == Status.DOWN;
    }

    private int group(Instance instance) {
      return small ? ring.ordinal(instance.id()) : ring.zones().indexOf(instance.zone());
    }

    private List<Legend> legend() {
      return IntStream.range(0, Math.min(MAX_ZONES, ring.zones().size()))
          .filter(i -> !ring.zones().get(i).isEmpty())
          .mapToObj(i -> new Legend(colour(i), Wording.shown(ring.zones().get(i))))
          .toList();
    }

    private List<Span> shares() {
      double[] shares = ring.shares();
      List<Integer> order =
          IntStream.range(0, shares.length)
              .filter(i -> shares[i] > 0)
              .boxed()
              .sorted(
                  Comparator.comparing((Integer i) -> small ? "" : all.get(i).zone())
                      .thenComparing(i -> !small && !isDown(all.get(i)))
                      .thenComparing(i -> i))
              .toList();
      List<Span> spans = new ArrayList<>();
      double from = 0;
      for (int i : order) {
        add(spans, new Span(from, from + shares[i], all.get(i), 1));
        from += shares[i];
      }
      return spans;
    }

    private void add(List<Span> spans, Span next) {
      if (all.size() > MAX_ARCS && !spans.isEmpty()) {
        Span last = spans.getLast();
        boolean sameZone = last.owner.zone().equals(next.owner.zone());
        if (sameZone && isDown(last.owner) == isDown(next.owner)) {
          Span both = new Span(last.from, next.to, last.owner, last.instances + 1);
          spans.set(spans.size() - 1, both);
          return;
        }
      }
      spans.add(next);
    }

    /** Token ranges; or, if there are too many to be seen, who owns each half degree. */
    private static List<Span> ranges(List<Ring.Arc> arcs) {
      List<Span> spans = new ArrayList<>();
      if (arcs.size() <= FINEST) {
        for (Ring.Arc arc : arcs) {
          double from = (double) arc.start() / Tokens.CIRCLE;
          spans.add(new Span(from, from + arc.share(), arc.owner(), 1));
        }
        return spans;
      }
      int at = 0;
      for (int step = 0; step < FINEST; step++) {
        long point = Tokens.CIRCLE * (2L * step + 1) / (2L * FINEST);
        while (at < arcs.size() && arcs.get(at).end() <= point) {
          at++;
        }
        Instance owner = arcs.get(at % arcs.size()).owner();
        spans.add(new Span((double) step / FINEST, (step + 1.0) / FINEST, owner, 1));
      }
      return spans;
    }

    private Piece piece(Span span, double inside, double outside) {
      boolean owner =
          !key.asked() || key.serving().stream().anyMatch(row -> row.id().equals(span.owner.id()));
      boolean faded = !owner && all.size() <= MAX_ARCS;
      double least = small || !isDown(span.owner) ? 0 : LEAST_DOWN;
      return new Piece(
          sector(span.from, Math.max(span.to, span.from + least), inside, outside),
          colour(group(span.owner)) + (faded ? " faded" : "") + (inside > 130 ? " token" : ""),
          isDown(span.owner),
          title(span));
    }

    private static String title(Span span) {
      Instance owner = span.owner;
      String who =
          span.instances == 1
              ? Wording.shown(owner.id())
              : Wording.number(span.instances)
                  + " instances"
                  + (owner.zone().isEmpty() ? "" : " in zone " + Wording.shown(owner.zone()));
      return who + (isDown(owner) ? ", down" : "") + ": " + Wording.percent(span.share());
    }

    private String words() {
      StringBuilder words = new StringBuilder("Shares of keys:");
      String separator = " ";
      for (Span span : shares()) {
        words.append(separator).append(title(span));
        separator = ", ";
      }
      return words.toString();
    }
  }

  private static String sector(double from, double to, double inside, double outside) {
    if (to - from > 0.9999) { // an arc from a point to itself draws nothing
      return ring(outside) + ring(inside);
    }
    int large = to - from > 0.5 ? 1 : 0;
    return "M%s %sA%s %s 0 %d 1 %s %sL%s %sA%s %s 0 %d 0 %s %sZ"
        .formatted(
            number(x(from, outside)),
            number(y(from, outside)),
            number(outside),
            number(outside),
            large,
            number(x(to, outside)),
            number(y(to, outside)),
            number(x(to, inside)),
            number(y(to, inside)),
            number(inside),
            number(inside),
            large,
            number(x(from, inside)),
            number(y(from, inside)));
  }

  /** A whole circle; of two, the style sheet fills what lies between. */
  private static String ring(double radius) {
    String r = number(radius);
    return "M%s %sA%s %s 0 1 1 %s %sA%s %s 0 1 1 %s %sZ"
        .formatted(
            number(CENTER),
            number(CENTER - radius),
            r,
            r,
            number(CENTER),
            number(CENTER + radius),
            r,
            r,
            number(CENTER),
            number(CENTER - radius));
  }

  /** A triangle that points at the key from outside. */
  private static String pointer(double at) {
    double half = 0.008;
    return "M%s %sL%s %sL%s %sZ"
        .formatted(
            number(x(at, 166)),
            number(y(at, 166)),
            number(x(at - half, 179)),
            number(y(at - half, 179)),
            number(x(at + half, 179)),
            number(y(at + half, 179)));
  }

  private static double x(double turn, double radius) {
    return CENTER + radius * Math.sin(2 * Math.PI * turn);
  }

  private static double y(double turn, double radius) {
    return CENTER - radius * Math.cos(2 * Math.PI * turn);
  }

  private static String number(double value) {
    String text = String.format(Locale.ROOT, "%.1f", value);
    return text.endsWith(".0") ? text.substring(0, text.length() - 2) : text;
  }
}
